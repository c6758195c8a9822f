# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""TimeLock's endpoints: the ones an operator calls, and the ones the lab's nodes call.

AtlasDB 0.905.0: TimestampResource, TimestampManagementResource, JerseyAsyncTimelockResource, PingableLeader,
timelock-api.yml, timelock-management-api.yml.
"""
from __future__ import annotations

import json
import time
from collections.abc import Callable
from dataclasses import dataclass

from lab.timelock.call import is_integer
from lab.timelock.java import MIN_LONG

JSON = "application/json"
TEXT = "text/plain"


@dataclass(frozen=True)
class Endpoint:
    """A method and a path, of which ``{namespace}`` is a variable segment.

    ``handle(call)`` returns the body, or None for 204.
    """

    method: str
    path: str
    handle: Callable
    conjure: bool = False
    consumes_json: bool = False
    produces: str = JSON

    @property
    def segments(self):
        return self.path.split("/")[1:]


async def ping(call):
    await call.service.ping(call.namespace)
    return "pong"


async def fast_forward(call):
    await call.service.fast_forward(call.namespace, call.long("currentTimestamp", MIN_LONG))


async def fresh_timestamp(call):
    lowest, _highest = await call.service.take(call.namespace, 1)
    return str(lowest)


async def fresh_timestamps(call):
    lowest, highest = await call.service.take(call.namespace, call.integer("number", 0))
    return _json({"lowerBound": lowest, "upperBound": highest})


async def current_time_millis(call):
    await call.service.ping(call.namespace)
    return str(time.time_ns() // 10**6)


async def conjure_fresh_timestamps(call):
    count = call.field("numTimestamps", is_integer)
    lowest, highest = await call.service.take(call.namespace, count)
    return _json({"inclusiveLower": lowest, "inclusiveUpper": highest})


async def conjure_fresh_timestamps_v2(call):
    count = call.body()
    if not is_integer(count):
        raise call.mismatch()
    lowest, highest = await call.service.take(call.namespace, count)
    return _json({"start": lowest, "count": highest - lowest + 1})


async def leader_time(call):
    return _json(await call.service.leader_time(call.namespace))


async def management_fast_forward(call):
    call.namespace = call.required_text("namespace")
    await call.service.fast_forward(call.namespace, call.primitive_long("currentTimestamp"))


async def unlock_in_several_namespaces(call):
    if call.body() != {}:
        raise call.mismatch()  # The simulator has no locks.
    return _json({})


async def namespaces(call):
    return _json(call.service.stored_namespaces())


async def lifecycle_id(call):
    return _json(call.service.lifecycle_id)


async def leader_ping(call):
    return _json(call.service.claims_to_lead())


async def leader_ping_v2(call):
    return _json({"timeLockVersion": call.SERVER_VERSION, "isLeader": call.service.claims_to_lead()})


async def leader_uuid(call):
    return call.service.uuid


def _json(value):
    return json.dumps(value, separators=(",", ":"))


def _conjure(path, handle):
    return Endpoint("POST", path, handle, conjure=True, consumes_json=True)


ENDPOINTS = [
    Endpoint("GET", "/{namespace}/timestamp-management/ping", ping, produces=TEXT),
    Endpoint("POST", "/{namespace}/timestamp-management/fast-forward", fast_forward),
    Endpoint("POST", "/{namespace}/timestamp/fresh-timestamp", fresh_timestamp),
    Endpoint("POST", "/{namespace}/timestamp/fresh-timestamps", fresh_timestamps),
    Endpoint("POST", "/{namespace}/timelock/current-time-millis", current_time_millis, consumes_json=True),
    _conjure("/tl/ts/{namespace}", conjure_fresh_timestamps),
    _conjure("/tl/t2/{namespace}", conjure_fresh_timestamps_v2),
    _conjure("/tl/ts1/{namespace}", fresh_timestamp),
    _conjure("/tl/lt/{namespace}", leader_time),
    _conjure("/tl/multi/ul", unlock_in_several_namespaces),
    _conjure("/tl/management/fastForward", management_fast_forward),
    _conjure("/tl/management/getNamespaces", namespaces),
    _conjure("/tl/management/getServerLifecycleId", lifecycle_id),
    Endpoint("GET", "/leader/ping", leader_ping),
    Endpoint("GET", "/leader/pingV2", leader_ping_v2),
    Endpoint("GET", "/leader/uuid", leader_uuid, produces=TEXT),
]
# PaxosResourcesFactory registers PingableLeader only where one server leads for all namespaces.
ENDPOINTS_OF_MANY_LEADERS = [endpoint for endpoint in ENDPOINTS if not endpoint.path.startswith("/leader/")]

# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A site's audit on PostgreSQL: an event trigger gives each new table a trigger that writes into audit_log."""

from __future__ import annotations


def build_site_audit(
    insert_into: str = "audit_log", condition: str = "", function_owner: str = "postgres", more: str = "NULL"
) -> tuple[str, ...]:
    """Return a superuser's statements. The event trigger also runs ``more``, for the table in ``made``."""
    return (
        "CREATE TABLE audit_log (id serial, at timestamptz DEFAULT now(), who text, what text)",
        "GRANT ALL ON audit_log, audit_log_id_seq TO PUBLIC; REVOKE TRIGGER ON audit_log FROM PUBLIC",
        "CREATE FUNCTION audit() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN"
        f" INSERT INTO {insert_into} (who, what) VALUES (session_user, to_jsonb(NEW)); RETURN NEW; END $$",
        f"ALTER FUNCTION audit() OWNER TO {function_owner}",
        "CREATE FUNCTION audit_new_tables() RETURNS event_trigger LANGUAGE plpgsql AS $$ DECLARE made text; BEGIN"
        " FOR made IN SELECT object_identity FROM pg_event_trigger_ddl_commands() WHERE object_type = 'table' LOOP"
        f"  EXECUTE format('CREATE TRIGGER audited AFTER UPDATE ON %s FOR EACH ROW {condition}"
        "   EXECUTE PROCEDURE public.audit()', made);"
        "  EXECUTE format('CREATE TRIGGER audited_too AFTER INSERT ON %s FOR EACH ROW"
        f"   EXECUTE PROCEDURE public.audit()', made); {more};"
        " END LOOP; END $$",
        "CREATE EVENT TRIGGER auditing ON ddl_command_end WHEN TAG IN ('CREATE TABLE')"
        " EXECUTE PROCEDURE audit_new_tables()",
    )

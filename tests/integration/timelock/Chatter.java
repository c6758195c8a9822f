// Copyright: (c) 2026, the atlasdb.timelock authors
// GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
// SPDX-License-Identifier: GPL-3.0-or-later

import io.dropwizard.Application;
import io.dropwizard.Configuration;
import io.dropwizard.setup.Environment;
import org.slf4j.LoggerFactory;

/** Starts as TimeLock's launcher does, and logs without a pause until it is ended. */
public class Chatter extends Application<Configuration> {
    public static void main(String[] arguments) throws Exception {
        new Chatter().run(arguments);
        while (true) {
            LoggerFactory.getLogger(Chatter.class).info("This node is not the leader. ".repeat(10));
            Thread.sleep(1);
        }
    }

    @Override
    public void run(Configuration configuration, Environment environment) {}
}

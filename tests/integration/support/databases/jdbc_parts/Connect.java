// Copyright: (c) 2026, the atlasdb.timelock authors
// GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
// SPDX-License-Identifier: GPL-3.0-or-later

import java.sql.Connection;
import java.sql.DriverManager;
import java.util.Scanner;
import org.postgresql.PGProperty;

/** Lists the driver's properties with their values, and then says for each URL that it reads whether it can write. */
public class Connect {
    public static void main(String[] arguments) {
        for (PGProperty property : PGProperty.values()) {
            String[] choices = property.getChoices();
            String usual = property.getDefaultValue() == null ? "1" : property.getDefaultValue();
            System.out.println(property.getName() + "\t" + (choices == null ? usual : String.join("\t", choices)));
        }
        System.out.println();
        for (Scanner urls = new Scanner(System.in); urls.hasNextLine(); ) {
            try (Connection connection = DriverManager.getConnection(urls.nextLine())) {
                connection.createStatement().execute("SELECT FROM _timestamp FOR UPDATE");
                System.out.println("yes");
            } catch (Exception error) {
                System.out.println("no");
            }
        }
    }
}

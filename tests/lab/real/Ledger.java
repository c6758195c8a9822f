// Copyright: (c) 2026, the atlasdb.timelock authors
// GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
// SPDX-License-Identifier: GPL-3.0-or-later

package lab.node;

import com.palantir.atlasdb.keyvalue.api.Cell;
import com.palantir.atlasdb.keyvalue.api.Namespace;
import com.palantir.atlasdb.keyvalue.api.TableReference;
import com.palantir.atlasdb.table.description.Schema;
import com.palantir.atlasdb.table.description.TableDefinition;
import com.palantir.atlasdb.table.description.ValueType;
import com.palantir.atlasdb.transaction.api.ConflictHandler;
import com.palantir.atlasdb.transaction.api.Transaction;
import com.palantir.atlasdb.transaction.api.TransactionManager;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.LongStream;

/**
 * The service's data: numbered entries in a table of AtlasDB, and a row that counts them. Each transaction reads the
 * count and appends the next entry. A transaction with an old timestamp does not see the newest entries.
 * The file that this class writes is described, and judged, in ledger.py.
 */
final class Ledger {
    private static final Namespace NAMESPACE = Namespace.create("lab");
    private static final TableReference TABLE = TableReference.create(NAMESPACE, "ledger");
    private static final String COLUMN = "v";
    private static final Cell COUNT = cell("count");
    private static final String MISSING = "-";

    private final TransactionManager manager;
    private final OutputStream file;
    private boolean isAudited;

    Ledger(TransactionManager manager, OutputStream file) {
        this.manager = manager;
        this.file = file;
    }

    static Schema schema() {
        TableDefinition table = new TableDefinition();
        table.rowName();
        table.rowComponent("name", ValueType.STRING);
        table.columns();
        table.column("value", COLUMN, ValueType.STRING);
        table.conflictHandler(ConflictHandler.RETRY_ON_WRITE_WRITE);
        Schema schema = new Schema("Lab", "lab.node", NAMESPACE);
        schema.addTableDefinition(TABLE.getTablename(), table);
        return schema;
    }

    /** Append an entry. Before its first one, a process reads all entries back. */
    void append() throws IOException {
        if (!isAudited) {
            audit();
            isAudited = true;
        }
        String entry = UUID.randomUUID().toString();
        long start = System.nanoTime();
        long number = manager.runTaskWithRetry(transaction -> {
            long next = count(transaction) + 1;
            transaction.put(TABLE, Map.of(COUNT, bytes(Long.toString(next)), cell(next), bytes(entry)));
            return next;
        });
        record("write", start, number + " " + entry);
    }

    private void audit() throws IOException {
        long start = System.nanoTime();
        String entries = manager.runTaskWithRetry(transaction -> {
            List<Cell> cells = LongStream.rangeClosed(1, count(transaction))
                    .mapToObj(Ledger::cell)
                    .collect(Collectors.toList());
            Map<Cell, byte[]> found = transaction.get(TABLE, Set.copyOf(cells));
            return cells.stream()
                    .map(cell -> found.containsKey(cell) ? text(found.get(cell)) : MISSING)
                    .collect(Collectors.joining(" "));
        });
        record("audit", start, entries);
    }

    private void record(String kind, long start, String rest) throws IOException {
        file.write(bytes(kind + " " + start + " " + System.nanoTime() + " " + rest + "\n"));
    }

    private static long count(Transaction transaction) {
        byte[] found = transaction.get(TABLE, Set.of(COUNT)).get(COUNT);
        return found == null ? 0 : Long.parseLong(text(found));
    }

    private static Cell cell(long number) {
        return cell(Long.toString(number));
    }

    private static Cell cell(String row) {
        return Cell.create(bytes(row), bytes(COLUMN));
    }

    private static byte[] bytes(String text) {
        return text.getBytes(StandardCharsets.UTF_8);
    }

    private static String text(byte[] bytes) {
        return new String(bytes, StandardCharsets.UTF_8);
    }
}

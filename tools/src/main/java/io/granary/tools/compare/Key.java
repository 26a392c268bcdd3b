package io.granary.tools.compare;

import io.granary.resp.CliText;
import io.granary.resp.Frame;
import io.granary.slots.keyspace.StandaloneDatabases;
import java.nio.charset.StandardCharsets;

/**
 * A key that a node has listed.
 *
 * @param database its number in an RDB
 * @param name each character stands for a byte
 */
public record Key(int database, int slot, String name) {

    private static final int NAME_BYTES_MAX = 64 * 1024;

    /** Whether the node has sent only the beginning of the name. */
    boolean isCut() {
        return name.length() > NAME_BYTES_MAX;
    }

    byte[] bytes() {
        return name.getBytes(StandardCharsets.ISO_8859_1);
    }

    /** The name as redis-cli shows and reads it between its quotes. It has only printable characters of ASCII. */
    public String escaped() {
        String quoted = CliText.of(new Frame.Bulk(bytes()));
        return quoted.substring(1, quoted.length() - 1);
    }

    /** {@code 0}, or {@code standalone-1/0} for database 0 of the first standalone server. */
    public String place() {
        return place(database);
    }

    /** As the other method, for the number of a database in an RDB. */
    public static String place(int database) {
        if (!StandaloneDatabases.isInFile(database)) {
            return Integer.toString(database);
        }
        int index = StandaloneDatabases.fromFile(database);
        int server = StandaloneDatabases.serverOf(index);
        return "standalone-" + (server + 1) + "/" + (index - StandaloneDatabases.firstOfServer(server));
    }
}

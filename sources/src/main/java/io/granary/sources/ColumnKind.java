package io.granary.sources;

import java.math.BigInteger;
import java.nio.charset.StandardCharsets;
import java.sql.ResultSet;
import java.sql.ResultSetMetaData;
import java.sql.SQLException;
import java.sql.Types;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** How the values of a column are read and written. The text of a value is that of the database, not that of its driver. */
enum ColumnKind {

    TEXT,
    /**
     * Text that the driver would change: MySQL's 25 into 25.0 and 0.00000001 into 1E-8, PostgreSQL's point (1,2) into (1.0,2.0). As bytes
     * it is that of the database.
     */
    TEXT_AS_BYTES,
    /** Bytes that need not be text. */
    BINARY,
    /** {@code bit(n)} of MySQL and MariaDB, as a number. These databases take the text of a number for bytes. */
    BITS;

    /** The geometric types of PostgreSQL. */
    private static final Set<String> GEOMETRIC = Set.of("point", "line", "lseg", "box", "path", "polygon", "circle");

    static ColumnKind of(ResultSetMetaData columns, int column, Database database) throws SQLException {
        int type = columns.getColumnType(column);
        if (database.isMySql() && columns.getColumnTypeName(column).equalsIgnoreCase("BIT")) {
            return BITS;
        }
        if (isBinary(type)) {
            return BINARY;
        }
        boolean changes = switch (database) {
            case MYSQL -> !isCharacters(type);
            case POSTGRESQL -> type == Types.OTHER && GEOMETRIC.contains(columns.getColumnTypeName(column));
            case MARIADB, OTHER -> false;
        };
        return changes ? TEXT_AS_BYTES : TEXT;
    }

    /** Whether a type of JDBC has bytes that need not be text. */
    static boolean isBinary(int type) {
        return type == Types.BINARY || type == Types.VARBINARY || type == Types.LONGVARBINARY || type == Types.BLOB;
    }

    private static boolean isCharacters(int type) {
        return type == Types.CHAR || type == Types.VARCHAR || type == Types.LONGVARCHAR || type == Types.CLOB
                || type == Types.NCHAR || type == Types.NVARCHAR || type == Types.LONGNVARCHAR || type == Types.NCLOB;
    }

    /** The value of a column of this kind, or null. */
    byte @Nullable [] read(ResultSet rows, int column) throws SQLException {
        if (this == TEXT) {
            String text = rows.getString(column);
            return text == null ? null : text.getBytes(StandardCharsets.UTF_8);
        }
        byte[] bytes = rows.getBytes(column);
        return this != BITS || bytes == null ? bytes : new BigInteger(1, bytes).toString().getBytes(StandardCharsets.US_ASCII);
    }
}

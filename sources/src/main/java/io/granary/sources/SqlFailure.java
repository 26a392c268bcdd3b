package io.granary.sources;

import java.io.IOException;
import java.net.SocketTimeoutException;
import java.sql.BatchUpdateException;
import java.sql.DataTruncation;
import java.sql.SQLDataException;
import java.sql.SQLException;
import java.sql.SQLIntegrityConstraintViolationException;
import java.sql.SQLTimeoutException;
import java.sql.SQLTransientException;
import java.util.Set;

/**
 * What a database refuses: a value, or any request at this moment. SQL states alone do not tell it, because MySQL and MariaDB report a
 * part of the wrong values with the states of warnings and of unknown errors. So the class of the exception and the error code count,
 * too.
 */
enum SqlFailure {

    /** The database will never take this value, because of its type or a constraint. */
    VALUE,
    /** Time or an operator can help: a lock, a missing table or right, a full disk, a server that only reads. */
    DATABASE,
    /** The connection was lost. A value can be the reason if it is too long for the database. */
    CONNECTION,
    /** The driver does not say. */
    UNCLEAR;

    /**
     * The classes of SQL states for certain values: bad data, limits, constraints, and errors of triggers. A missing table or right is
     * none of them: an operator can correct it, and then all changes are written.
     */
    private static final Set<String> OF_VALUE = Set.of("21", "22", "23", "44", "45", "54", "P0");

    /** The number of values in a statement is wrong. The statement itself is wrong, or a column is missing. */
    private static final String COLUMN_COUNT = "21S01";

    /** The classes of SQL states for a server, a transaction or a statement. */
    private static final Set<String> OF_DATABASE = Set.of("25", "26", "28", "3D", "40", "42", "53", "55", "57", "58", "70");

    private static final String OF_CONNECTION = "08";

    /**
     * What MySQL and MariaDB report without a state of its own: a value that would be truncated, that has the wrong form for its column
     * or for a function, or that violates a CHECK.
     */
    private static final Set<Integer> MYSQL_VALUE = Set.of(1265, 1366, 1411, 3819);

    /**
     * As above: a full disk or table, a table or server that only reads, a lock, a column without a default, a statement that took too
     * long.
     */
    private static final Set<Integer> MYSQL_DATABASE = Set.of(1021, 1030, 1036, 1114, 1205, 1290, 1364, 1836, 1969, 3024, 3572);

    /** What an exception of a driver means. */
    static SqlFailure of(SQLException failure, Database database) {
        SQLException reason = reason(failure);
        String state = reason.getSQLState() == null ? "" : reason.getSQLState();
        String stateClass = state.substring(0, Math.min(2, state.length()));
        if (database.isMySql() && MYSQL_VALUE.contains(reason.getErrorCode())) {
            return VALUE;
        }
        if ((database.isMySql() && MYSQL_DATABASE.contains(reason.getErrorCode())) || state.equals(COLUMN_COUNT)
                || OF_DATABASE.contains(stateClass) || reason instanceof SQLTimeoutException || reason instanceof SQLTransientException) {
            return DATABASE;
        }
        if (OF_VALUE.contains(stateClass) || reason instanceof SQLDataException || reason instanceof DataTruncation
                || reason instanceof SQLIntegrityConstraintViolationException) {
            return VALUE;
        }
        if (isOfConnection(reason)) {
            return cause(reason, SocketTimeoutException.class) ? DATABASE : CONNECTION;
        }
        return UNCLEAR;
    }

    /** Whether the connection does not work any more. */
    static boolean isOfConnection(SQLException failure) {
        SQLException reason = reason(failure);
        return (reason.getSQLState() != null && reason.getSQLState().startsWith(OF_CONNECTION)) || cause(reason, IOException.class);
    }

    /** The exception that tells the reason: drivers wrap those of a batch. */
    private static SQLException reason(SQLException failure) {
        SQLException reason = failure;
        while (reason instanceof BatchUpdateException) {
            SQLException inner = reason.getCause() instanceof SQLException cause ? cause : reason.getNextException();
            if (inner == null || inner == reason) {
                return reason;
            }
            reason = inner;
        }
        return reason;
    }

    private static boolean cause(Throwable failure, Class<? extends Throwable> type) {
        int depth = 0;
        for (Throwable cause = failure; cause != null && depth < 10; cause = cause.getCause()) {
            if (type.isInstance(cause)) {
                return true;
            }
            depth++;
        }
        return false;
    }
}

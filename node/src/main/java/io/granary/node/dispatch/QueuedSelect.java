package io.granary.node.dispatch;

import io.granary.node.client.Caller;
import io.granary.resp.Request;
import io.granary.slots.command.Arguments;
import io.granary.slots.command.Command;
import io.granary.slots.keyspace.DatabaseNumbers;

/** Which database a command of a transaction will use: SELECT may be one of the commands before it. */
final class QueuedSelect {

    private QueuedSelect() {}

    /** The database of the next command that a caller sends. */
    static int next(Caller caller) {
        return caller.transaction().queue().size() == 0 ? caller.database() : caller.transaction().database();
    }

    /** The database after a command. A SELECT that will fail changes nothing. */
    static int after(Command<?> command, Request request, int database, DatabaseNumbers numbers) {
        if (command.firstKey() > 0 || !command.name().equals("SELECT")) {
            return database;
        }
        long number = Arguments.integerOr(request, 1, -1);
        return number >= 0 && number < numbers.countAtServer(database) ? numbers.ofClient(database, (int) number) : database;
    }
}

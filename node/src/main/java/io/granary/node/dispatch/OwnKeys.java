package io.granary.node.dispatch;

import io.granary.resp.Request;
import io.granary.slots.command.Command;
import io.granary.slots.command.Group;
import io.granary.slots.command.KeyHashes;
import io.granary.slots.command.KeyVisitor;
import io.granary.slots.keyspace.Keyspace;
import java.util.EnumSet;
import java.util.Set;

/** Finds the keys of a command that reads and changes no others. It creates no object for a command with one key. For one thread. */
final class OwnKeys implements KeyVisitor {

    /** A time series reaches others through its rules, an index through its prefixes, and a script reaches any key. */
    private static final Set<Group> REACHING = EnumSet.of(
            Group.TIMESERIES, Group.SEARCH, Group.SCRIPTING, Group.TRANSACTIONS, Group.SERVER, Group.CLUSTER, Group.CONNECTION);

    private final Keyspace keyspace;
    private final KeyHashes found = new KeyHashes();
    private Request request = new Request();
    private boolean complete;

    OwnKeys(Keyspace keyspace) {
        this.keyspace = keyspace;
    }

    /** Returns whether {@link #found} now has all keys that the unit may use. */
    boolean find(Unit unit) {
        Command<NodeCall> command = unit.command();
        found.clear();
        // SORT reaches keys through its patterns
        if (REACHING.contains(command.group()) || (command.group() == Group.GENERIC && command.movableKeys())) {
            return false;
        }
        if (command.group() == Group.PUBSUB) {
            return true;
        }
        if (command.firstKey() > 0 && command.lastKey() == command.firstKey() && !command.movableKeys()) {
            return found.add(unit.hash());
        }
        request = unit.request();
        complete = true;
        // a very long request has dropped its arguments after it has run
        return request.count() > 0 && command.keys(request, this) > 0 && complete;
    }

    KeyHashes found() {
        return found;
    }

    @Override
    public void visit(int argument, int keyFlags) {
        complete = complete && found.add(keyspace.hash(request.bytes(), request.offset(argument), request.length(argument)));
    }
}

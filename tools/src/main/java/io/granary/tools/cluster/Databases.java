package io.granary.tools.cluster;

import io.granary.resp.Frame;
import io.granary.tools.client.ErrorReply;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The logical databases of a node. A cluster has database 0; one of Valkey 9 and later may have more ({@code
 * cluster-databases}), and each of them has keys of its own in a slot. Commands about the keys of slots see one database.
 */
public final class Databases {

    private static final Pattern FIELD = Pattern.compile("db(\\d{1,9})");
    private static final Pattern KEYS = Pattern.compile("keys=(\\d{1,18})\\b.*");

    private Databases() {}

    /** Sends commands to a node over one connection, in one piece, and returns all replies. */
    public interface Node {
        List<Frame> callAll(List<Object[]> commands) throws IOException;

        /** Returns the reply to one command, which may be an error. */
        default Frame ask(Object... command) throws IOException {
            return callAll(List.<Object[]>of(command)).getFirst();
        }
    }

    /** The databases in which a node has keys, by its answer to INFO. */
    public static List<Integer> withKeys(InfoText info) {
        List<Integer> databases = new ArrayList<>();
        for (String field : info.fields().keySet()) {
            Matcher matcher = FIELD.matcher(field);
            if (matcher.matches()) {
                databases.add(Integer.parseInt(matcher.group(1)));
            }
        }
        return databases;
    }

    /** The databases in which a node has keys now. */
    public static List<Integer> withKeys(Node node) throws IOException {
        return withKeys(InfoText.parse(ErrorReply.check(node.ask("INFO", "keyspace")).text()));
    }

    /**
     * The databases in which a node has keys now, in the order in which the keys of a slot have to move. Database 0 is the last: while a
     * slot moves, Granary's commands in database 0 also concern the keys of all other databases. So the values of these keys would not be
     * compared before they replace others.
     */
    public static List<Integer> toMove(Node node) throws IOException {
        return withKeys(node).stream().sorted(Comparator.reverseOrder()).toList();
    }

    /**
     * How many keys all databases have, by a node's answer to INFO. Granary reports 0 for a database whose keys the user may not count.
     * Such a database counts as one key, so that no tool takes the node for empty.
     */
    public static long keys(InfoText info) {
        long least = info.text("granary_version").isEmpty() ? 0 : 1;
        return withKeys(info).stream().mapToLong(database -> Math.max(least, keys(info, database))).sum();
    }

    public static long keys(InfoText info, int database) {
        Matcher matcher = KEYS.matcher(info.text("db" + database));
        return matcher.matches() ? Long.parseLong(matcher.group(1)) : 0;
    }

    /** Runs commands in a database. The connection is in database 0 before and after them. */
    public static List<Frame> callAllIn(int database, Node node, List<Object[]> commands) throws IOException {
        if (database == 0) {
            return node.callAll(commands);
        }
        List<Object[]> all = new ArrayList<>();
        all.add(new Object[] {"SELECT", database});
        all.addAll(commands);
        all.add(new Object[] {"SELECT", 0});
        List<Frame> replies = node.callAll(all);
        ErrorReply.check(replies.getFirst());
        return replies.subList(1, replies.size() - 1);
    }

    /** Fails if the source has keys in a database that the target does not have, because these keys could not move. */
    public static void requireAt(NodeReport target, Node toTarget, NodeReport source, Node toSource) throws IOException {
        for (int database : withKeys(toSource)) {
            try {
                callAllIn(database, toTarget, List.of());
            } catch (ErrorReply refused) {
                throw new IOException("node " + source.address() + " has keys in database " + database + ", and node "
                        + target.address() + " has no such database (" + refused.getMessage()
                        + "); Valkey 9 and later has as many as cluster-databases says", refused);
            }
        }
    }
}

package io.granary.node.features.following.takeover;

import io.granary.node.network.NodeConnection;
import io.granary.node.shared.SharedUsers;
import io.granary.resp.Frame;
import io.granary.resp.RequestEncoder;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Rejects the reads of clients at one server of the upstream, whose values are stale after a take-over. Each user and role loses the
 * commands that read. Unlike a replica without a primary, this also works in a cluster, and starts no failover. Not thread-safe.
 *
 * <p>The former rules are stored at the server, in a <i>backup</i>: a disabled user without a password, or a role without users. So any
 * runner can restore them.
 */
final class UpstreamReads {

    private static final String BACKUP = "granary:before:";

    private final NodeConnection connection;
    private final boolean hasModules;
    /** The requests that let the server refuse reads; empty until it is known that the server allows them. */
    private final List<List<String>> refusal = new ArrayList<>();
    private final List<List<String>> undo = new ArrayList<>();

    /**
     * A line of ACL LIST.
     *
     * @param kind USER or ROLE
     * @param commands the rules for commands. The first one is +@all or -@all, so they replace all earlier ones
     * @param selectors the words of all selectors
     */
    private record Rules(String kind, String name, List<String> commands, List<String> selectors) {

        static Rules parse(String line) {
            List<String> words = List.of(line.split(" ", -1));
            List<String> rules = words.subList(2, words.size());
            return new Rules(words.getFirst().toUpperCase(Locale.ROOT), words.get(1),
                    rules.stream().takeWhile(rule -> !rule.startsWith("(")).filter(Rules::isCommandRule).toList(),
                    rules.stream().dropWhile(rule -> !rule.startsWith("(")).toList());
        }

        private static boolean isCommandRule(String rule) {
            return rule.startsWith("+") || rule.startsWith("-");
        }

        /** These rules without the right to some commands. Each selector ends with a rule for commands. */
        Rules denying(List<String> denials) {
            String end = " " + String.join(" ", denials) + ")";
            return new Rules(kind, name, denials, selectors.stream()
                    .map(rule -> isCommandRule(rule) && rule.endsWith(")") ? rule.substring(0, rule.length() - 1) + end : rule)
                    .flatMap(rule -> Stream.of(rule.split(" ", -1))).toList());
        }

        /** The request that gives these rules to a user or role. */
        List<String> requestFor(String target) {
            return Stream.of(List.of("ACL", "SET" + kind, target), commands,
                    selectors.isEmpty() ? List.<String>of() : List.of("clearselectors"), selectors).flatMap(List::stream).toList();
        }

        @Nullable Rules backupIn(List<Rules> all) {
            return all.stream().filter(other -> other.kind.equals(kind) && other.name.equals(BACKUP + name)).findFirst().orElse(null);
        }

        /** The requests that replace these rules with former ones, and delete the backup. */
        List<List<String>> restore(Rules former) {
            return List.of(former.requestFor(name), List.of("ACL", "DEL" + kind, BACKUP + name));
        }
    }

    UpstreamReads(NodeConnection connection, boolean hasModules) {
        this.connection = connection;
        this.hasModules = hasModules;
    }

    /**
     * Finds out how the server can refuse reads, and changes nothing.
     *
     * @throws NodeConnection.Refusal if the server does not allow the requests
     */
    void prepareRefusal() throws IOException {
        List<Rules> all = list();
        List<String> denials = Stream.concat(Stream.of("@read"), hasModules ? readsOfModules() : Stream.empty())
                .map(what -> "-" + what).toList();
        // without rules, this changes nothing
        connection.order("ACL", "SETUSER", "default");
        for (Rules each : all) {
            if (each.name().startsWith(BACKUP) || each.name().equals(SharedUsers.PAIR)) {
                continue;
            }
            // after an interrupted take-over, only the backup has the former rules
            Rules backup = each.backupIn(all);
            if (backup == null) {
                refusal.add(each.requestFor(BACKUP + each.name()));
            }
            refusal.add(each.denying(denials).requestFor(each.name()));
            undo.addAll(each.restore(backup == null ? each : backup));
        }
    }

    /** A module need not put its commands into ACL categories. The vector sets of Redis 8 do not. */
    private Stream<String> readsOfModules() throws IOException {
        return items("COMMAND").stream().map(Frame::items)
                .filter(command -> has(command.get(2), "module") && has(command.get(2), "readonly") && !has(command.get(6), "@read"))
                .map(command -> command.getFirst().text());
    }

    private static boolean has(Frame words, String word) {
        return words.items().stream().anyMatch(each -> each.text().equals(word));
    }

    private List<Rules> list() throws IOException {
        return items("ACL", "LIST").stream().map(line -> Rules.parse(line.text())).toList();
    }

    private List<Frame> items(String... request) throws IOException {
        Frame reply = connection.ask(RequestEncoder.encode(request));
        if (reply.isError()) {
            // throws the error
            connection.order(request);
        }
        return reply.items();
    }

    boolean canRefuse() {
        return !refusal.isEmpty();
    }

    /** Lets the server refuse reads. Returns its reply to one. */
    Frame refuse() throws IOException {
        orderAll(refusal);
        // without a key, so that a node of a cluster does not redirect it
        return connection.ask(RequestEncoder.encode("DBSIZE"));
    }

    /** Writes the rules into the ACL file, if the server has one. Otherwise CONFIG REWRITE saves them. Returns whether it has. */
    boolean saveAclFile() throws IOException {
        List<Frame> setting = items("CONFIG", "GET", "aclfile");
        if (setting.isEmpty() || setting.getLast().text().isEmpty()) {
            return false;
        }
        connection.order("ACL", "SAVE");
        return true;
    }

    /** Lets the server serve reads again if a take-over has made it refuse them. */
    void accept() throws IOException {
        List<Rules> all;
        try {
            all = list();
        } catch (NodeConnection.Refusal _) {
            // a user who may not read the rules has not changed them
            return;
        }
        for (Rules each : all) {
            Rules backup = each.backupIn(all);
            if (backup != null) {
                orderAll(each.restore(backup));
            }
        }
    }

    /** The commands with which an operator lets the server serve reads again. */
    List<String> commandsToAccept() {
        return undo.stream().map(request -> String.join(" ", request)).toList();
    }

    private void orderAll(List<List<String>> requests) throws IOException {
        for (List<String> request : requests) {
            connection.order(request.toArray(String[]::new));
        }
    }
}

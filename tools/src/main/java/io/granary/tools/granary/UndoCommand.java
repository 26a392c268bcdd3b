package io.granary.tools.granary;

import com.google.common.collect.ImmutableMap;
import io.granary.resp.Frame;
import io.granary.tools.client.Address;
import io.granary.tools.client.Replies;
import io.granary.tools.cluster.Demand;
import io.granary.tools.cluster.Links;
import io.granary.tools.cluster.MemoryCheck;
import io.granary.tools.cluster.NodeReport;
import io.granary.tools.cluster.Survey;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code granary undo}: brings back the keys that FLUSHALL has deleted. */
@Command(name = "undo",
        description = {
            "Recovers the keys deleted by a recent FLUSHALL or FLUSHDB.",
            "Each primary retains flushed keys for undo-flush-seconds, unless memory runs low. A key that was written again stays "
                    + "as it is: the command names it, keeps its flushed value, and fails. Repeat it with --replace or --prefix."})
final class UndoCommand implements Callable<Integer> {

    @Parameters(arity = "0..2", paramLabel = "HOST:PORT",
            description = "any node of the cluster, also as HOST PORT, or a non-cluster server "
            + "(default: the cluster of `granary up`)")
    private List<String> node = List.of();

    @Option(names = {"--dry-run", "-n"}, description = "only show how many keys are recoverable")
    private boolean dryRun;

    @Option(names = "--replace", description = "overwrite the keys that were written again with their flushed values")
    private boolean replace;

    @Mixin
    private PrefixedCopies copies = new PrefixedCopies();

    @Mixin
    private ClusterOptions options = new ClusterOptions();

    /**
     * The flushed keys that exist again.
     *
     * @param copied those whose flushed values were stored under the prefix
     * @param kept those whose flushed values the node still has
     * @param names of some kept ones, quoted and separated by spaces
     */
    private record Newer(long keys, long copied, long kept, String names) {

        static final Newer NONE = new Newer(0, 0, 0, "");

        static Newer of(Map<String, Frame> fields) {
            long keys = Status.number(fields, "written_since");
            Frame names = fields.get("conflict_keys");
            return names == null ? new Newer(keys, 0, 0, "")
                    : new Newer(keys, Status.number(fields, "copied"), Status.number(fields, "conflicts"), names.text());
        }

        /** The continuation meets the kept keys again. */
        Newer then(Newer next) {
            return new Newer(keys - kept + next.keys, copied + next.copied, next.kept, next.names);
        }
    }

    /**
     * The reply of a node to UNDO STATUS.
     *
     * @param deleted keys that can still come back
     * @param problem why the undo has ended early; empty if it has not
     * @param isRefused whether the node has refused the undo
     */
    private record Status(
            Address node, long deleted, boolean running, long restored, Newer newer, long inMovedSlots, String problem, boolean isRefused) {

        Status(Address node, long deleted, boolean running, long restored, Newer newer, long inMovedSlots, String problem) {
            this(node, deleted, running, restored, newer, inMovedSlots, problem, false);
        }

        static Status of(Address node, Links links) throws IOException {
            Map<String, Frame> fields = Replies.map(links.call(node, "UNDO", "STATUS"));
            return new Status(node, number(fields, "deleted"), number(fields, "running") > 0, number(fields, "restored"),
                    Newer.of(fields), number(fields, "in_moved_slots"), fields.containsKey("problem") ? fields.get("problem").text() : "");
        }

        private static long number(Map<String, Frame> fields, String name) {
            return fields.containsKey(name) ? Long.parseLong(fields.get(name).text()) : 0;
        }

        static Status refused(Address node, IOException reason) {
            return new Status(node, 0, false, 0, Newer.NONE, 0, "it cannot undo FLUSHALL: " + reason.getMessage(), true);
        }

        /** What a node has done in this undo and in its continuation. */
        Status then(Status next) {
            return new Status(node, next.deleted, next.running, restored + next.restored, newer.then(next.newer),
                    next.inMovedSlots, next.problem, next.isRefused);
        }
    }

    @Override
    public Integer call() throws IOException {
        copies.validate(options.spec());
        Usage.require(options.spec(), !replace || copies.prefix().isEmpty(), "--replace and --prefix cannot be combined");
        Seeds seeds = options.seeds(node);
        Survey survey = seeds.survey(options.access());
        if (!survey.healthy()) {
            options.screen().sayService(survey);
        }
        List<Address> primaries = survey.primaries().stream().map(NodeReport::address).toList();
        try (Links links = new Links(options.access())) {
            // a server without a cluster refuses the questions of a survey
            List<Status> before = ask(primaries.isEmpty() ? seeds.addresses() : primaries, links);
            List<Status> spare = spare(survey, before, links);
            if (dryRun) {
                return tellDeleted(Stream.concat(before.stream(), spare.stream()).toList());
            }
            Survey targets = primaries.isEmpty() ? Survey.withServers(seeds.addresses(), options.access()) : survey;
            MemoryCheck memory = MemoryCheck.of(targets, targets.primaries(), options.access(), "Raise the limits");
            requireRoom(memory, targets, spare, links);
            requireThatValuesAreKept(Stream.concat(before.stream(), spare.stream()).toList(), links);
            Map<Address, Status> done = new LinkedHashMap<>();
            List<Object> mode = replace ? List.of("REPLACE") : List.of();
            before.forEach(each -> done.put(each.node(), begin(each, links, false, mode)));
            done.replaceAll((_, begun) -> end(begun, links));
            // the present owners have written the latest keys, so older ones from elsewhere cannot take their places
            List<Status> moved = done.values().stream().filter(each -> each.inMovedSlots() > 0 && each.problem().isEmpty()).toList();
            List<Address> restoring = done.values().stream().filter(each -> each.restored() > 0).map(Status::node).toList();
            for (Status each : Stream.concat(moved.stream(), spare.stream()).toList()) {
                // they replace keys only when an earlier run has named them, and never those that an owner has just restored
                boolean named = before.stream().filter(status -> status.node().equals(each.node()))
                        .allMatch(status -> status.newer().kept() > 0);
                boolean replaces = named && restoring.stream().allMatch(each.node()::equals);
                Status sent = end(begin(each, links, true, replaces ? mode : List.of()), links);
                done.merge(each.node(), sent, Status::then);
            }
            forgetCopies(done.values(), seeds.survey(options.access()), links);
            if (!copies.prefix().isEmpty()) {
                copyKept(done, targets, links);
            }
            return tell(List.copyOf(done.values()), targets, MemoryOption.hasKeptAll(memory, options.screen()));
        }
    }

    /** Even an empty node of an older release is not safe, because a client may write a key again during the undo. */
    private static void requireThatValuesAreKept(List<Status> statuses, Links links) throws IOException {
        List<String> older = new ArrayList<>();
        for (Status status : statuses) {
            if (status.deleted() > 0 && !Replies.map(links.call(status.node(), "UNDO", "STATUS")).containsKey("conflict_keys")) {
                older.add(status.node().toString());
            }
        }
        if (!older.isEmpty()) {
            throw new IOException("nothing was changed, because a release before 0.8.0 discards the flushed values of keys that exist "
                    + "again. To accept that, send UNDO FLUSHALL MOVED to these nodes, and then repeat this command: "
                    + String.join(", ", older));
        }
    }

    /** It follows the undo itself, which may bring back search indexes. */
    private void copyKept(Map<Address, Status> done, Survey survey, Links links) {
        List<Status> keeping = done.values().stream().filter(each -> each.newer().kept() > 0 && each.problem().isEmpty()).toList();
        if (keeping.isEmpty()) {
            return;
        }
        try {
            copies.requireOutsideOfIndexes(survey, options.access());
        } catch (IOException refusal) {
            options.screen().warn("granary: " + refusal.getMessage());
            return;
        }
        List<Object> mode = copies.areSearchable() ? List.of("PREFIX", copies.prefix(), "WITHLABELS") : List.of("PREFIX", copies.prefix());
        for (Status begun : keeping.stream().map(each -> begin(each, links, true, mode)).toList()) {
            done.merge(begun.node(), end(begun, links), Status::then);
        }
    }

    /** Clients may have filled the memory again since the flush. A primary checks its own keys one by one, but not those of a replica. */
    private static void requireRoom(MemoryCheck memory, Survey survey, List<Status> replicas, Links links) throws IOException {
        Demand demand = memory.newDemand();
        for (Status replica : replicas) {
            long bytes = Status.number(Replies.map(links.call(replica.node(), "UNDO", "STATUS")), "deleted_bytes");
            survey.find(replica.node()).flatMap(node -> survey.find(node.self().primaryId()))
                    .ifPresent(primary -> demand.add(primary.address(), bytes));
        }
        memory.requireRoom(demand, 1, false);
    }

    private static List<Status> ask(List<Address> nodes, Links links) {
        List<Status> statuses = new ArrayList<>();
        for (Address each : nodes) {
            try {
                statuses.add(Status.of(each, links));
            } catch (IOException refused) {
                statuses.add(Status.refused(each, refused));
            }
        }
        return statuses;
    }

    /**
     * For each primary that knows of no deleted keys, the replica that has the most. The primary has restarted since the flush, or taken
     * over after its restart.
     */
    private static List<Status> spare(Survey survey, List<Status> primaries, Links links) {
        // after an undo of the primary, clients may have deleted what a replica still has
        Set<Address> without = primaries.stream()
                .filter(each -> each.deleted() + progress(each) == 0 && !each.isRefused())
                .map(Status::node).collect(Collectors.toSet());
        return survey.primaries().stream().filter(primary -> without.contains(primary.address()))
                .flatMap(primary -> ask(survey.replicasOf(primary).stream().map(NodeReport::address).toList(), links).stream()
                        .filter(replica -> replica.deleted() > 0).max(Comparator.comparingLong(Status::deleted)).stream())
                .toList();
    }

    /**
     * Has all nodes of a shard free their deleted keys if a replica has brought them back: its primary had none, or the replica was the
     * primary when the undo began. A primary tells its replicas itself. Otherwise the next undo would take the keys from another node, also
     * those that clients have deleted meanwhile. A node that keeps the values of keys that exist again is left alone.
     */
    private static void forgetCopies(Collection<Status> done, Survey survey, Links links) {
        Set<Address> complete = done.stream()
                .filter(each -> each.problem().isEmpty() && each.inMovedSlots() == 0 && progress(each) > 0).map(Status::node)
                .collect(Collectors.toSet());
        Set<Address> keeping = done.stream().filter(each -> each.newer().kept() > 0).map(Status::node).collect(Collectors.toSet());
        for (NodeReport primary : survey.primaries()) {
            if (survey.replicasOf(primary).stream().anyMatch(each -> complete.contains(each.address()))) {
                survey.shardOf(primary).stream().map(NodeReport::address).filter(each -> !keeping.contains(each))
                        .forEach(each -> forget(each, links));
            }
        }
    }

    private static void forget(Address node, Links links) {
        try {
            links.call(node, "MEMORY", "PURGE");
        } catch (IOException _) {
            // rename-command may have removed it, or the node is down and loses these keys
        }
    }

    /** Begins the undo of a node. The others continue if it refuses. */
    private static Status begin(Status before, Links links, boolean moved, List<Object> mode) {
        if (before.isRefused()) {
            return before;
        }
        try {
            List<Object> words = new ArrayList<>(List.of("UNDO", "FLUSHALL"));
            words.addAll(moved ? List.of("MOVED") : List.of());
            words.addAll(mode);
            links.call(before.node(), words.toArray());
            return Status.of(before.node(), links);
        } catch (IOException refused) {
            return Status.refused(before.node(), refused);
        }
    }

    /** Waits for the end of an undo. Only the time without progress counts. */
    private Status end(Status begun, Links links) {
        Status[] now = {begun};
        long seen = -1;
        try {
            while (now[0].running() && progress(now[0]) != seen) {
                seen = progress(now[0]);
                long last = seen;
                options.deadline().await(() -> {
                    now[0] = Status.of(begun.node(), links);
                    return !now[0].running() || progress(now[0]) != last;
                });
            }
        } catch (IOException failure) {
            return new Status(begun.node(), 0, false, now[0].restored(), now[0].newer(), 0, String.valueOf(failure.getMessage()));
        }
        return !now[0].running() ? now[0] : new Status(begun.node(), now[0].deleted(), true, now[0].restored(), now[0].newer(), 0,
                "it makes no progress. It continues by itself, and granary undo --dry-run shows what is left");
    }

    private static long progress(Status status) {
        return status.restored() + status.newer().keys() + status.newer().copied() + status.newer().kept();
    }

    private int tellDeleted(List<Status> statuses) {
        long deleted = statuses.stream().mapToLong(Status::deleted).sum();
        statuses.stream().filter(Status::isRefused)
                .forEach(status -> options.screen().warn("granary: node " + status.node() + ": " + status.problem()));
        options.screen().say(Table.counted(deleted, "deleted key", "deleted keys") + " can come back");
        options.screen().print(ImmutableMap.of("ok", true, "deleted", deleted));
        return ExitCode.OK;
    }

    /** @param kept false if the nodes have evicted keys meanwhile */
    private int tell(List<Status> statuses, Survey survey, boolean kept) {
        Screen screen = options.screen();
        long restored = statuses.stream().mapToLong(Status::restored).sum();
        long since = statuses.stream().mapToLong(status -> status.newer().keys()).sum();
        long copied = statuses.stream().mapToLong(status -> status.newer().copied()).sum();
        long conflicts = statuses.stream().mapToLong(status -> status.newer().kept()).sum();
        long moved = statuses.stream().mapToLong(Status::inMovedSlots).sum();
        boolean ok = kept && moved + conflicts == 0 && statuses.stream().allMatch(status -> status.problem().isEmpty());
        screen.say(screen.strong(Table.counted(restored, "key is back", "keys are back")));
        if (restored + since + moved == 0 && ok) {
            screen.say("No node has deleted keys any more. Restore a backup: " + survey.command("restore", "DIR"));
        }
        if (since > 0) {
            screen.say(since == 1 ? "1 other key was written since, and stays as it is"
                    : Table.grouped(since) + " other keys were written since, and stay as they are");
        }
        if (copied > 0) {
            screen.say(Table.counted(copied, "flushed value is", "flushed values are") + " back under the prefix " + copies.prefix());
        }
        if (conflicts > 0) {
            tellConflicts(statuses, conflicts, survey);
        }
        for (Status status : statuses) {
            if (status.inMovedSlots() > 0) {
                screen.warn("granary: " + status.node() + " still has "
                        + Table.counted(status.inMovedSlots(), "deleted key", "deleted keys")
                        + " of slots that it has given away, and their owner does not take them. Move these slots back, and repeat "
                        + "the command");
            }
            if (!status.problem().isEmpty()) {
                screen.warn("granary: node " + status.node() + " has not brought all keys back: " + status.problem()
                        + (status.isRefused() ? "" : ". Repeat the command to continue"));
            }
        }
        List<String> problems = statuses.stream().filter(status -> !status.problem().isEmpty())
                .map(status -> status.node() + ": " + status.problem()).toList();
        screen.print(ImmutableMap.of("ok", ok, "restored", restored, "writtenSince", since, "copied", copied, "conflicts", conflicts,
                "inMovedSlots", moved, "problems", problems));
        return ok ? ExitCode.OK : ExitCode.FAILED;
    }

    private void tellConflicts(List<Status> statuses, long conflicts, Survey survey) {
        Screen screen = options.screen();
        screen.warn("granary: the flushed " + (conflicts == 1 ? "value of 1 key is" : "values of " + Table.grouped(conflicts) + " keys are")
                + " not back, and kept for another undo-flush-seconds:");
        statuses.stream().filter(status -> status.newer().kept() > 0).forEach(status -> screen.warn(
                "  " + Table.grouped(status.newer().kept()) + " at " + status.node() + ", such as " + status.newer().names()));
        screen.warn("To overwrite the newer values, run " + survey.command("undo", "--replace"));
        screen.warn("To restore the flushed values next to them, run "
                + survey.command("undo", "--prefix " + (copies.prefix().isEmpty() ? "old:" : "ANOTHER_PREFIX")));
    }
}

package io.granary.tools.cluster;

import static io.granary.node.problem.ProblemCode.AOF_FAILED;
import static io.granary.node.problem.ProblemCode.BUS_PASSWORD;
import static io.granary.node.problem.ProblemCode.BUS_SECRET;
import static io.granary.node.problem.ProblemCode.CERTIFICATE_REFUSED;
import static io.granary.node.problem.ProblemCode.DISK_STALLED;
import static io.granary.node.problem.ProblemCode.LOADING;
import static io.granary.node.problem.ProblemCode.NODES_FILE_FAILED;
import static io.granary.node.problem.ProblemCode.NODE_LOGIN;
import static io.granary.node.problem.ProblemCode.NODE_UNREACHABLE;

import io.granary.node.cluster.DiskWatch;
import io.granary.node.condition.MemoryAdvice;
import io.granary.node.problem.ProblemCode;
import io.granary.node.problem.WayOut;
import io.granary.tools.client.Caller;
import io.granary.tools.cluster.Contact.Lock;
import io.granary.tools.cluster.Remedy.Action;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiFunction;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * What an operator should do, with commands that can be typed as they are. A node knows only the usual remedy of its problem. The survey
 * also shows whether the nodes that it misses are down, or have a problem of their own.
 */
final class Advice {

    /** The problems from which others follow, also on other nodes. */
    static final Set<ProblemCode> ROOTS = Set.of(CERTIFICATE_REFUSED, BUS_SECRET, BUS_PASSWORD, ProblemCode.RELEASE_TOO_OLD,
            NODE_LOGIN, NODES_FILE_FAILED, AOF_FAILED, DISK_STALLED, LOADING, NODE_UNREACHABLE);

    private static final Set<ProblemCode> AGAINST_VOTES =
            Set.of(CERTIFICATE_REFUSED, BUS_SECRET, BUS_PASSWORD, NODES_FILE_FAILED, NODE_UNREACHABLE);

    /** The problems whose usual remedy refers to the node that has them: "Free up space on its disk". */
    private static final Set<ProblemCode> WITH_OWN_REMEDY = Set.of(ProblemCode.HALTED, ProblemCode.SHUTTING_DOWN, AOF_FAILED,
            ProblemCode.FAILOVER_WAITS, ProblemCode.SAVE_FAILED, NODES_FILE_FAILED, ProblemCode.REWRITE_FAILED, ProblemCode.MEMORY_SCARCE,
            ProblemCode.MAXMEMORY_UNREACHABLE, ProblemCode.GROUP_FULL, ProblemCode.WRITES_THROTTLED, ProblemCode.REPLICA_SMALL,
            ProblemCode.SHARED_STATE_UNSAVED, ProblemCode.OTHER_SITE_UNPAIRED, ProblemCode.SYNC_NO_ROOM, ProblemCode.DISK_SCARCE);
    /** A rebalance helps if it leaves each primary below this share of its limit. */
    private static final double ROOMY = 0.8;
    private static final double MORE = 1.5;
    /** A smaller step is not worth a command, because the node would soon be full again. */
    private static final double NOTICEABLY_MORE = 1.1;
    private static final long MB = 1024 * 1024;
    /** The share of a machine that the backlog may take. */
    private static final double BACKLOG_SHARE = 0.25;
    /** Flushed keys that take less memory are not worth a command. */
    private static final long FLUSHED_BYTES_MIN = 10 * MB;

    private final Survey survey;

    Advice(Survey survey) {
        this.survey = survey;
    }

    /** The next step for a problem of a node. */
    Remedy about(NodeReport node, NodeProblem problem) {
        Remedy usual = usual(problem);
        if (!node.reachable()) {
            // It has told no figures for a command, and would not run one. A pause of all commands also holds CLIENT UNPAUSE.
            return problem.is(ProblemCode.PAUSED)
                    ? specific(problem, "Wait for the end of the pause; only a restart ends it sooner") : usual;
        }
        List<NodeReport> involved = survey.involved(problem);
        return switch (problem.known()) {
            case NO_MAJORITY, SHARD_FAILED, UNCONFIRMED_SLOTS, NO_ELECTION -> forMajority().orElse(usual);
            case NO_LEASE -> starting(survey.owners()).or(() -> wayOut(node, problem)).or(this::forMajority)
                    .or(() -> starting(involved)).orElse(usual);
            case HAND_OVER_OPEN -> causedBy(node, involved).or(this::awaited).orElse(usual);
            case AWAITS_REPLICA ->
                    wayOut(node, problem).or(() -> causedBy(node, involved)).or(() -> promoting(node, problem)).orElse(usual);
            case ADDRESS_TAKEN, ARRIVING, SHARED_STATE_APART, VOTERS_CHANGING -> causedBy(node, involved).orElse(usual);
            case REPLICA_LINK -> forLink(node).orElse(usual);
            case ONE_COPY -> involved.stream().flatMap(replica -> ifForgotten(replica).stream()).findFirst()
                    .or(() -> causedBy(node, involved)).or(() -> syncing(involved)).orElse(usual);
            case NO_QUORUM -> involved.isEmpty() ? moreReplicas(node, problem)
                    : wayOut(node, problem).or(() -> causedBy(node, involved)).or(this::awaited).orElse(usual);
            case VOTER_LOST -> survey.voters().lackMajority() ? regainVoters() : survey.voters().improvement(FailureDomain.NODE);
            case TOO_FEW_REPLICAS -> wayOut(node, problem).orElseGet(() -> moreReplicas(node, problem));
            case MOVE_INTERRUPTED, STRAY_KEYS -> againstVotes().or(() -> starting(survey.down())).orElse(closeSlots());
            case STANDALONE_UNSERVED -> againstVotes().orElse(closeSlots());
            case NODE_UNREACHABLE -> forBus(node, problem, involved.stream().filter(NodeReport::runs).toList());
            case SLOTS_UNOWNED -> againstVotes().orElse(assignSlots());
            case NODE_PERMISSIONS -> permitting(problem);
            case NODE_LOGIN -> root(involved, Set.of(ProblemCode.NODE_PERMISSIONS)).filter(_ -> problem.cause().contains("NOPERM"))
                    .orElse(specific(problem, problem.advice() + ": run " + survey.command("call", "CONFIG SET masterauth PASSWORD")));
            case PAUSED -> specific(problem, "Wait for the end of the pause, or run " + only(node, "CLIENT UNPAUSE"), node);
            case MEMORY_FULL -> specific(problem, room(node), allHaveLimits() ? survey.answering() : List.of(node));
            case AOF_FAILED, NODES_FILE_FAILED -> stalled(List.of(node)).orElse(usual);
            case SAVE_FAILED -> stalled(List.of(node)).orElse(Remedy.own(slowSave(node) + saveAgain(node, problem, "BGSAVE")));
            case REWRITE_FAILED -> stalled(List.of(node)).orElse(Remedy.own(saveAgain(node, problem, "BGREWRITEAOF")));
            case REPLICA_SLOW -> largerBuffers(node, problem);
            case REPLICA_SMALL -> involved.stream().findFirst()
                    .map(replica -> specific(problem, beforeLimit(List.of(replica), (double) node.maxMemory())
                            + only(replica, "CONFIG SET maxmemory " + node.maxMemory()), replica, node.maxMemory()))
                    .orElse(usual);
            case CERTIFICATE_EXPIRES ->
                    Remedy.own("Replace its files, and run " + survey.command("call", "CONFIG SET tls-auto-reload-interval 60"));
            case FOLLOWING_STALLED -> specific(problem, problem.number("refusal", 0) == 1
                    ? "Bring back the node that may have taken over, or run " + survey.command("take-over", "")
                    : "It continues by itself when the cause has ended. To give up the move, run " + survey.command("following", "--stop"),
                    problem.number("refusal", 0));
            case SITE_UNCONFIRMED, SITE_CLOSED, SITE_SWITCHING, OTHER_SITE_SILENT, OTHER_SITE_UNPAIRED, STANDBY_MISSING, STANDBY_HELD,
                    STANDBY_BEHIND, STANDBY_COPYING, STANDBY_DIFFERS ->
                    starting(survey.owners()).orElse(new SiteAdvice(survey, problem).remedy());
            case null, default -> usual;
        };
    }

    /** Nodes may lack different rules, because a node knows only of its own data. One command has them all. */
    private Remedy permitting(NodeProblem problem) {
        String user = problem.facts().getOrDefault("user", "");
        List<String> rules = survey.complaints().map(Complaint::problem)
                .filter(each -> each.is(ProblemCode.NODE_PERMISSIONS) && user.equals(each.facts().get("user")))
                .flatMap(each -> Stream.of(each.facts().getOrDefault("rules", "").split(" "))).distinct().toList();
        // no pattern may follow ~*
        String words = Stream.concat(Stream.of(user), rules.stream().filter(rule -> !rule.equals("%R~*") || !rules.contains("~*")))
                .map(Caller::word).collect(Collectors.joining(" "));
        return specific(problem, "Run " + survey.command("call", "ACL SETUSER " + words), user);
    }

    /** A node offers its {@link WayOut} without knowing whether the awaited nodes run, so that is not the usual remedy. */
    static Remedy usual(NodeProblem problem) {
        ProblemCode code = problem.known();
        return Remedy.of(problem.isOneOf(WITH_OWN_REMEDY) ? Action.OWN : Action.USUAL,
                code != null && problem.facts().containsKey("verb") ? code.advice() : problem.advice(), problem.code());
    }

    static Remedy specific(NodeProblem problem, String text, Object... subjects) {
        return Remedy.of(Action.SPECIFIC, text, problem.code(), List.of(subjects));
    }

    /** Nodes regard each other as failed until the first heartbeat after a restart. */
    private Remedy forBus(NodeReport node, NodeProblem problem, List<NodeReport> others) {
        List<NodeReport> ends = Stream.concat(others.stream(), Stream.of(node)).toList();
        return root(ends, Set.of(LOADING))
                .or(() -> ends.stream().filter(NodeReport::hasJustStarted).findFirst()
                        .map(young -> specific(problem, "Wait some seconds, because " + young.address() + " has just started", young)))
                .orElse(specific(problem,
                        "Repair the network between " + node.address() + " and " + Phrases.addresses(others), node, others));
    }

    String only(NodeReport node, String command) {
        return survey.command("call", command + " --only-node " + node.address());
    }

    private Optional<Remedy> forLink(NodeReport replica) {
        return causedBy(replica, survey.find(replica.self().primaryId()).stream().toList()).or(() -> ifForgotten(replica));
    }

    private Optional<Remedy> ifForgotten(NodeReport replica) {
        return replica.problems().stream().noneMatch(own -> own.is(ProblemCode.REPLICA_LINK) && own.number("forgotten", 0) == 1)
                ? Optional.empty() : survey.find(replica.self().primaryId()).map(primary -> Remedy.own(forgotten(replica, primary)));
    }

    /** Both ways out if a primary refuses a replica with later writes. The calls begin at the replica, which surely knows both nodes. */
    private String forgotten(NodeReport replica, NodeReport primary) {
        BiFunction<NodeReport, String, String> call =
                (node, command) -> survey.caller().command("call", replica.address(), command + " --only-node " + node.address());
        String meet = Stream.of(Formation.meet(replica.address(), replica.self().busPort())).map(String::valueOf)
                .collect(Collectors.joining(" "));
        return "If you have removed " + replica.address() + ", stop it. Otherwise a node of its shard has started from an older directory. "
                + "To keep the data of the replica, run " + call.apply(replica, "CLUSTER FAILOVER TAKEOVER") + " and "
                + call.apply(primary, meet)
                + ", and check again. To keep those of the primary, run " + call.apply(replica, "CLUSTER RESET") + " and "
                + survey.caller().program() + " add-node " + replica.address() + " " + primary.address() + " --replica"
                + survey.caller().options();
    }

    /** While a disk hangs, its node casts no vote, cannot take over, and reports its last error although that may have passed. */
    private Optional<Remedy> stalled(List<NodeReport> nodes) {
        return root(nodes, Set.of(DISK_STALLED));
    }

    /** A node cannot tell a long save from one that hangs. */
    private static String slowSave(NodeReport node) {
        long seconds = node.info().number("rdb_current_bgsave_time_sec");
        return seconds * 1000 < DiskWatch.STALLED_MS ? "" : "Check the disk of the node, whose next save has run for " + seconds + " s. ";
    }

    /** One call reaches one node, or all. */
    private String saveAgain(NodeReport node, NodeProblem problem, String command) {
        return "Free up space on its disk, and run "
                + (survey.saying(problem).size() > 1 ? survey.command("call", command) : only(node, command));
    }

    // ---- problems that follow from others ----

    /** The node needs some others: they are down, or one of them all has a problem that explains why. */
    private Optional<Remedy> causedBy(NodeReport node, List<NodeReport> needed) {
        List<NodeReport> all = Stream.concat(needed.stream(), Stream.of(node)).toList();
        return starting(needed).or(() -> root(all, ROOTS));
    }

    private Optional<Remedy> starting(List<NodeReport> needed) {
        List<NodeReport> down = needed.stream().filter(node -> !node.runs()).toList();
        return down.isEmpty() ? Optional.empty() : Optional.of(start(down));
    }

    /** The next step towards a majority of working voters. */
    private Optional<Remedy> forMajority() {
        return survey.voters().lackMajority() ? Optional.of(regainVoters())
                : starting(survey.owners()).or(this::againstVotes).or(this::awaited).or(() -> starting(survey.voters().nodes()));
    }

    /** The next step if the named voters lack a majority. Those that are not down have been forgotten. */
    Remedy regainVoters() {
        return starting(survey.voters().nodes()).orElse(Remedy.of(Action.SET_VOTERS, "Run " + survey.command("voters", "--force")));
    }

    /** Why the running nodes cannot elect or confirm a primary, with the next step. */
    Optional<Remedy> againstVotes() {
        return root(survey.reports(), AGAINST_VOTES).or(() -> stalled(survey.answering().stream().filter(this::takesPartInVotes).toList()));
    }

    /** Primaries and voters store what they decide, and the replica of a primary that is down has to store its election. */
    private boolean takesPartInVotes(NodeReport node) {
        return node.hasEntry() && (node.isPrimary() || survey.voters().includes(node)
                || survey.find(node.self().primaryId()).filter(NodeReport::runs).isEmpty());
    }

    /** Which running primaries and voters do not reach each other, with the next step. */
    Optional<Remedy> partition() {
        ClusterVoters voters = survey.voters();
        return root(survey.answering().stream().filter(node -> node.isPrimary() || voters.includes(node)).toList(),
                Set.of(NODE_UNREACHABLE));
    }

    /** A primary that waits for a replica counts as failed, and a contested one gives no pledges. So the others may lack a majority. */
    private Optional<Remedy> awaited() {
        Stream<Complaint> contested = survey.complaints()
                .filter(each -> each.problem().is(ProblemCode.NO_LEASE) && wayOut(each.node(), each.problem()).isPresent());
        return Stream.concat(survey.waitingPrimaries(), contested).flatMap(each -> wayOut(each.node(), each.problem())
                .or(() -> starting(survey.involved(each.problem()))).or(() -> promoting(each.node(), each.problem()))
                .map(step -> step.after(each, survey)).stream()).findFirst();
    }

    /** The way out for a primary that waits for a replica which never stands for election. The replica needs votes. */
    private Optional<Remedy> promoting(NodeReport primary, NodeProblem wait) {
        return Optional.ofNullable(wait.facts().get("successor")).flatMap(survey::find)
                .map(replica -> againstVotes().orElse(specific(wait, ending(primary, wait, List.of()).orElse(wait.advice()), replica)));
    }

    /** The node's own {@link WayOut}, if the awaited nodes are down indeed, and the voters can store what the command changes. */
    private Optional<Remedy> wayOut(NodeReport node, NodeProblem wait) {
        List<String> ids = List.of(wait.facts().getOrDefault("awaited", "").split(" "));
        List<NodeReport> down = survey.down().stream().filter(each -> each.hasEntry() && ids.contains(each.id())).toList();
        return down.size() < ids.size() || isVital(down) ? Optional.empty()
                : ending(node, wait, down).map(text -> Remedy.of(Action.START_NODES, text, down));
    }

    /** The advice of a node's {@link WayOut}, with the options of this call. The command names a node even for a local cluster. */
    private Optional<String> ending(NodeReport node, NodeProblem wait, List<NodeReport> down) {
        Caller caller = new Caller(survey.caller().program(), false, survey.caller().options());
        return Optional.ofNullable(wait.facts().get("verb")).map(verb -> WayOut.advice(
                startText(Phrases.identities(down)), down.size(), wait.facts().getOrDefault("price", ""),
                caller.command(verb, node.address(), wait.facts().getOrDefault("arguments", ""))));
    }

    /** A refused certificate or login explains a link that fails, so the network comes last. */
    private Optional<Remedy> root(List<NodeReport> nodes, Set<ProblemCode> codes) {
        return nodes.stream().flatMap(node -> node.problems().stream().map(problem -> new Complaint(node, problem)))
                .filter(root -> root.problem().isOneOf(codes))
                .filter(root -> !root.problem().is(NODE_UNREACHABLE)
                        || survey.involved(root.problem()).stream().anyMatch(other -> other.runs() && nodes.contains(other)))
                .min(Comparator.comparing(root -> root.problem().is(NODE_UNREACHABLE)))
                .map(root -> about(root.node(), root.problem()).after(root, survey));
    }

    // ---- nodes that are down ----

    /**
     * Tells to start these nodes, and what to do if that is impossible. If one of them owns slots, it names all nodes that are
     * down: a replica that has just started does not take over, a primary that has just started waits for its replicas, and a former
     * primary may have the only copy of the data. So it does if the named voters lack a majority.
     */
    Remedy start(List<NodeReport> needed) {
        boolean vital = isVital(needed);
        List<NodeReport> down = vital
                ? survey.down().stream().sorted(Comparator.comparing(node -> node.slots().isEmpty())).toList() : needed;
        String start = startText(Phrases.addresses(down));
        NodeReport first = down.getFirst();
        if (survey.answering().isEmpty() || !first.hasEntry()) {
            return Remedy.of(Action.START_NODES, start, down);
        }
        if (!survey.isCluster()) {
            return survey.successor(first).map(replica -> Remedy.own(start + "; if " + first.address()
                    + " or its data is lost for good, run " + only(replica, "REPLICAOF NO ONE")))
                    .orElse(Remedy.of(Action.START_NODES, start, down));
        }
        if (vital) {
            return Remedy.of(Action.START_NODES, WayOut.advice(startText(Phrases.identities(down)), down.size(),
                    WayOut.discarding(down.size()), survey.command("fix", WayOut.ABANDON_PRIMARIES)), down);
        }
        return Remedy.of(Action.START_NODES, start + "; if " + (down.size() == 1 ? "it" : first.address()) + " is lost for good, run "
                + survey.command("del-node", first.address().toString()), down);
    }

    private boolean isVital(List<NodeReport> down) {
        return down.stream().anyMatch(node -> !node.slots().isEmpty()) || survey.voters().lackMajority();
    }

    private String startText(String nodes) {
        String command = survey.caller().start();
        return "Start " + nodes + (command.isEmpty() ? "" : " with " + command);
    }

    private Remedy moreReplicas(NodeReport primary, NodeProblem problem) {
        List<NodeReport> replicas = survey.reports().stream().filter(node -> node.follows(primary)).toList();
        // no node can join while some members do not reach each other, or a primary waits for a replica
        return causedBy(primary, replicas).or(this::againstVotes).or(this::awaited).or(() -> syncing(replicas))
                .orElseGet(() -> !survey.isCluster() ? usual(problem) : Remedy.of(Action.ADD_REPLICA,
                        "Start an empty node" + (primary.zone().isEmpty() ? "" : " outside the zone " + primary.zone()) + ", and run "
                                + addReplica(primary), primary, primary.zone()));
    }

    private static Optional<Remedy> syncing(List<NodeReport> replicas) {
        List<NodeReport> behind = replicas.stream().filter(replica -> !replica.inStep()).toList();
        return behind.isEmpty() ? Optional.empty() : Optional.of(awaitSync(behind));
    }

    static Remedy awaitSync(List<NodeReport> replicas) {
        return Remedy.of(Action.AWAIT_SYNC, "Wait for the sync of " + Phrases.addresses(replicas), replicas);
    }

    String addReplica(NodeReport primary) {
        return addNode(primary.address() + " --primary-id " + primary.address());
    }

    String addReplica() {
        return addNode(survey.answering().getFirst().address() + " --replica");
    }

    String addPrimary() {
        return addNode(survey.answering().getFirst().address().toString());
    }

    private String addNode(String arguments) {
        return survey.caller().program() + " add-node NEW-HOST:PORT " + arguments + survey.caller().options();
    }

    /** For nodes that run, but do not tell their state to the user of this tool, all for the same reason. */
    Remedy entrance(List<NodeReport> nodes, Lock lock) {
        NodeReport node = nodes.getFirst();
        String rescue = survey.caller().rescue();
        if (lock == Lock.RIGHTS) {
            return Remedy.of(Action.LOG_IN, "Log in as another user (--user NAME --askpass)"
                    + (rescue.isEmpty() ? "" : ", or give this one all rights: " + rescue), lock);
        }
        if (lock == Lock.CERTIFICATE) {
            return Remedy.of(Action.LOG_IN,
                    "Give the node and this tool (--cacert, --cert, --key) valid certificates of an authority that both trust", lock);
        }
        if (!survey.answering().isEmpty()) {
            // One call reaches all nodes that have the same password. The others refuse it, and need no change.
            boolean one = nodes.size() == 1;
            return Remedy.own((one ? "Give it the password of the other nodes: log in with its own"
                    : "Give them the password of the other nodes: log in "
                    + "with their own, which only they accept") + ", and run " + survey.caller().program() + " call " + node.address()
                    + " CONFIG SET requirepass PASSWORD masterauth PASSWORD" + (one ? " --only-node " + node.address() : "")
                    + survey.caller().options().replace(" --askpass", "") + " --askpass");
        }
        return lock == Lock.WRONG_PASSWORD ? Remedy.of(Action.LOG_IN, "Log in with the present password (--askpass)", lock) : Remedy.NONE;
    }

    // ---- memory ----

    private String room(NodeReport full) {
        List<NodeReport> owners = survey.owners().stream().filter(NodeReport::reachable).toList();
        double even = owners.stream().mapToLong(NodeReport::limitedBytes).average().orElse(0);
        if (owners.size() > 1 && owners.stream().allMatch(owner -> even < ROOMY * capacityBytes(owner))) {
            return "Run " + survey.command("rebalance", "--by memory") + "; if this does not help, raise the limit. " + raisedLimit(full);
        }
        return raisedLimit(full);
    }

    private static double capacityBytes(NodeReport node) {
        long bytes = MemoryLimit.of(node).getFirst().forNewKeys(node.info()).limitBytes();
        return bytes == 0 ? Double.POSITIVE_INFINITY : (double) bytes;
    }

    private boolean allHaveLimits() {
        return survey.answering().stream().allMatch(node -> node.maxMemory() > 0);
    }

    private String raisedLimit(NodeReport full) {
        if (MemoryLimit.isLimitedByProcess(full.info())) {
            return "Give " + full.address() + " " + mb(memory(full).memoryBytes() * MORE) + " of memory";
        }
        // a node without a limit must not get one
        boolean limited = allHaveLimits();
        List<NodeReport> nodes = limited ? survey.answering() : List.of(full);
        long most = nodes.stream().mapToLong(node -> Math.max(node.maxMemory(), node.limitedBytes())).max().orElse(0);
        double wanted = Math.ceil(most * MORE / MB) * MB;
        long fitting = nodes.stream().map(Advice::memory).mapToLong(MemoryAdvice::fittingBytes).min().orElse(0);
        double limit = fitting < most * NOTICEABLY_MORE ? wanted : Math.min(wanted, (double) (fitting - fitting % MB));
        String command = "CONFIG SET maxmemory " + mb(limit);
        return beforeLimit(nodes, limit) + (limited ? survey.command("call", command) : only(full, command));
    }

    private static String beforeLimit(List<NodeReport> nodes, double maxMemory) {
        long needed = nodes.stream().mapToLong(node -> memory(node).neededBytes((long) maxMemory)).max().orElse(0);
        return largerMachines(nodes, (double) needed).orElse("If the machine has free memory, run ");
    }

    private Remedy largerBuffers(NodeReport primary, NodeProblem problem) {
        double bytes = 2.0 * problem.number("waiting-bytes", 0);
        double backlog = Math.max(bytes, (double) primary.info().number("repl_backlog_size"));
        return specific(problem, largerMachines(survey.answering(), backlog / BACKLOG_SHARE).orElse("Run ") + survey.command("call",
                "CONFIG SET client-output-buffer-limit 'replica " + mb(bytes) + " " + mb(bytes) + " 60' repl-backlog-size " + mb(backlog)),
                mb(bytes), mb(backlog));
    }

    /** The step before a command, if the system would kill some of the nodes with the new setting. */
    private static Optional<String> largerMachines(List<NodeReport> nodes, double neededBytes) {
        List<NodeReport> small = nodes.stream().filter(node -> memory(node).memoryBytes() < neededBytes).toList();
        String what = small.stream().anyMatch(node -> memory(node).limited()) ? " a memory limit of " : " a machine or container with ";
        return small.isEmpty() ? Optional.empty()
                : Optional.of("First give " + Phrases.addresses(small) + what + mb(neededBytes) + ", then run ");
    }

    /** The memory of a node's machine or container. A node that does not tell it has no known bound. */
    private static MemoryAdvice memory(NodeReport node) {
        long limit = node.info().number("memory_limit");
        long machine = node.info().number("total_system_memory");
        return new MemoryAdvice(limit > 0 ? limit : machine > 0 ? machine : Long.MAX_VALUE, limit > 0);
    }

    private static String mb(double bytes) {
        return String.format(Locale.ROOT, "%.0fmb", Math.ceil(bytes / MB));
    }

    // ---- slots and keys ----

    Remedy assignSlots() {
        return Remedy.of(Action.ASSIGN_SLOTS, "Run " + survey.command("fix", ""));
    }

    Remedy closeSlots() {
        return Remedy.of(Action.CLOSE_SLOTS, "Unless a move is running, run " + survey.command("fix", ""));
    }

    Remedy undo() {
        long bytes = survey.answering().stream().mapToLong(node -> node.info().number("mem_flushed_keys")).sum();
        return Remedy.own("If this was a mistake, run " + survey.command("undo", "") + (bytes < FLUSHED_BYTES_MIN ? ""
                : ". If not, " + survey.command("call", "MEMORY PURGE") + " frees " + mb((double) bytes)));
    }
}

package io.granary.tools.cluster;

import static io.granary.node.problem.ProblemCode.AWAITS_REPLICA;
import static io.granary.node.problem.ProblemCode.KEYS_FLUSHED;
import static io.granary.node.problem.ProblemCode.NODE_UNREACHABLE;
import static io.granary.node.problem.ProblemCode.NO_CLUSTER;
import static io.granary.node.problem.ProblemCode.NO_MAJORITY;
import static io.granary.node.problem.ProblemCode.SHARD_FAILED;
import static io.granary.node.problem.ProblemCode.SLOTS_UNOWNED;
import static io.granary.node.problem.ProblemCode.SLOT_OPEN;
import static io.granary.node.problem.ProblemCode.UNCONFIRMED_SLOTS;
import static io.granary.tools.cluster.Guesses.SECONDS_A_DAY;

import io.granary.node.problem.Effect;
import io.granary.node.problem.ProblemCode;
import io.granary.slots.SlotSet;
import io.granary.tools.cluster.Finding.Kind;
import io.granary.tools.cluster.Finding.Urgency;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;

/** Makes findings of the problems that the nodes report. Nodes that say the same share one finding. */
final class NodeFindings {

    /** The reasons for {@code cluster_state:fail}. */
    static final Set<ProblemCode> OF_CLUSTER_STATE = Set.of(NO_CLUSTER, NO_MAJORITY, AWAITS_REPLICA, SHARD_FAILED, SLOTS_UNOWNED,
            UNCONFIRMED_SLOTS, ProblemCode.NO_LEASE);

    private final Survey survey;
    private final Availability availability;
    private final Advice advice;
    private final List<Finding> findings = new ArrayList<>();

    private record Statement(Kind kind, String cause) {}

    private NodeFindings(Survey survey, Availability availability) {
        this.survey = survey;
        this.availability = availability;
        this.advice = new Advice(survey);
    }

    static List<Finding> in(Survey survey, Availability availability) {
        NodeFindings found = new NodeFindings(survey, availability);
        survey.complaints().filter(each -> !found.isToldOtherwise(each.node(), each.problem())).collect(Collectors.groupingBy(
                each -> new Statement(found.kind(each.node(), each.problem()), each.problem().cause()), LinkedHashMap::new,
                Collectors.toList()))
                .forEach(found::add);
        found.flushedKeys();
        survey.answering().forEach(found::openSlots);
        return found.findings;
    }

    /** Each node repeats which nodes are down, and which slots lack an owner therefore. {@link Checkup} says it once. */
    private boolean isToldOtherwise(NodeReport node, NodeProblem problem) {
        return problem.is(KEYS_FLUSHED) || problem.is(SLOT_OPEN)
                || (problem.is(NODE_UNREACHABLE) && survey.involved(problem).stream().noneMatch(NodeReport::runs))
                || ((problem.is(SHARD_FAILED) || problem.is(SLOTS_UNOWNED)) && node.ok());
    }

    private void add(Statement statement, List<Complaint> complaints) {
        // a primary whose clients suffer speaks for the others
        Complaint first = complaints.stream().min(Comparator.comparing(this::urgency)).orElseThrow();
        boolean aboutOthers = first.problem().is(NODE_UNREACHABLE) || first.problem().is(ProblemCode.REPLICA_SLOW);
        List<String> affected = aboutOthers ? first.problem().nodes() : addresses(complaints);
        SlotSet slots = complaints.stream().map(complaint -> complaint.problem().slots()).reduce(SlotSet.EMPTY, SlotSet::plus);
        findings.add(new Finding(statement.kind, survey.sentence(first), advice.about(first.node(), first.problem()),
                affected, slots, urgency(first), first));
    }

    private static List<String> addresses(List<Complaint> complaints) {
        return complaints.stream().map(complaint -> complaint.node().address().toString()).distinct().toList();
    }

    private Urgency urgency(Complaint complaint) {
        NodeProblem problem = complaint.problem();
        SlotSet own = problem.slots().and(complaint.node().slots());
        boolean holdsCommands = problem.is(ProblemCode.PAUSED) && !complaint.node().reachable();
        if ((holdsCommands && !survey.down().isEmpty())
                || (problem.is(ProblemCode.NODES_FILE_FAILED) && !(survey.down().isEmpty() && availability.unserved().isEmpty()))) {
            // the node does not run the commands that replace or remove other nodes
            return Urgency.LOCKED_OUT;
        }
        if (problem.is(AWAITS_REPLICA) && problem.nodes().isEmpty() && !problem.facts().containsKey("successor")) {
            // its replicas run, so the reason why none of them is elected comes first
            return Urgency.NONE;
        }
        if (problem.is(ProblemCode.MOVE_INTERRUPTED)) {
            // no key moves before the other reasons for refused writes are gone
            return Urgency.NONE;
        }
        if (problem.effect() == Effect.NO_SERVICE && own.intersects(availability.unserved())) {
            return Urgency.NO_SERVICE;
        }
        if (problem.effect() == Effect.NO_WRITES && own.intersects(availability.readOnly())) {
            return Urgency.WRITES_REFUSED;
        }
        if (availability.closesPort(complaint)) {
            return Urgency.STANDALONE_FAILS;
        }
        return problem.is(ProblemCode.CERTIFICATE_EXPIRES) && problem.number("seconds-left", SECONDS_A_DAY) < SECONDS_A_DAY
                ? Urgency.DEADLINE
                : problem.isOneOf(Advice.ROOTS) ? Urgency.CAUSES_OTHERS : Urgency.NONE;
    }

    /** The problems that earlier releases of the tool have found keep their kinds. */
    private Kind kind(NodeReport node, NodeProblem problem) {
        if (!node.reachable()) {
            return Kind.NODE_DOWN;
        }
        if (problem.code().equals(Guesses.STATE_FAIL) || (problem.isOneOf(OF_CLUSTER_STATE) && !node.ok())) {
            return Kind.STATE_FAIL;
        }
        return switch (problem.known()) {
            case NODE_UNREACHABLE -> Kind.SUSPECTED;
            case STRAY_KEYS -> Kind.STRAY_KEYS;
            case MEMORY_FULL -> Kind.MEMORY_FULL;
            case AOF_FAILED, SAVE_FAILED -> Kind.SAVE_FAILED;
            case REPLICA_LINK -> Kind.REPLICA_LINK;
            case REPLICA_SLOW -> survey.involved(problem).stream().filter(NodeReport::reachable).allMatch(NodeReport::inStep)
                    ? Kind.REPLICA_SLOW : Kind.REPLICA_LINK;
            case FOLLOWING_STALLED -> Kind.FOLLOWING_STALLED;
            case CERTIFICATE_EXPIRES -> Kind.CERTIFICATE;
            case PROMISE_SHORT -> problem.effect() == Effect.NONE ? Kind.NODE_WARNING : Kind.PROMISE_SHORT;
            case null, default -> problem.effect() == Effect.NONE ? Kind.NODE_WARNING : Kind.NODE_PROBLEM;
        };
    }

    /** One command has emptied all primaries. The keys can come back only for some minutes. */
    private void flushedKeys() {
        List<Complaint> emptied = survey.complaints()
                .filter(each -> each.node().reachable() && each.node().isPrimary() && each.problem().is(KEYS_FLUSHED)).toList();
        if (!emptied.isEmpty()) {
            long keys = emptied.stream().mapToLong(complaint -> complaint.problem().number("keys", 0)).sum();
            findings.add(new Finding(Kind.KEYS_FLUSHED, "FLUSHALL or FLUSHDB has just deleted " + Phrases.count(keys, "key", "keys"),
                    advice.undo(), addresses(emptied), SlotSet.EMPTY, Urgency.DEADLINE, emptied.getFirst()));
        }
    }

    /** Each server shows in CLUSTER NODES which slots are on the way from one node to another, key by key. */
    private void openSlots(NodeReport node) {
        Map<String, SlotSet> ends = new TreeMap<>();
        for (OpenSlot open : node.self().open()) {
            ends.merge((open.importing() ? "imports from " : "migrates to ") + survey.name(open.peerId()), SlotSet.of(open.slot()),
                    SlotSet::plus);
        }
        Complaint told = node.problems().stream().filter(problem -> problem.is(SLOT_OPEN)).findFirst()
                .map(problem -> new Complaint(node, problem)).orElse(null);
        ends.forEach((end, slots) ->
                findings.add(new Finding(Kind.SLOT_OPEN, Checkup.slots(slots) + " left open: " + node.address() + " " + end,
                        advice.closeSlots(), List.of(node.address().toString()), slots, Urgency.NONE, told)));
    }
}

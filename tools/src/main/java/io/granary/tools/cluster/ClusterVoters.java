package io.granary.tools.cluster;

import com.google.common.collect.ImmutableMap;
import io.granary.slots.SlotSet;
import io.granary.tools.cluster.Finding.Kind;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Who votes in a cluster: the nodes of the latest list that a member knows, or else the primaries with slots. */
public final class ClusterVoters {

    /** The fewest voters that go on without any one of them. */
    public static final int USUAL = 3;

    private final Survey survey;
    private final @Nullable VoterReport named;
    private final List<List<String>> lists;

    ClusterVoters(Survey survey) {
        this.survey = survey;
        named = survey.reports().stream().map(NodeReport::voters).filter(Objects::nonNull)
                .max(Comparator.comparingLong(VoterReport::version)).orElse(null);
        lists = named != null ? named.lists() : List.of(survey.owners().stream().map(NodeReport::id).toList());
    }

    public boolean areNamed() {
        return named != null;
    }

    public boolean areChanging() {
        return lists.size() > 1;
    }

    /** The length of the newest list. A voter that the cluster has forgotten keeps its seat. */
    int seats() {
        return lists.getLast().size();
    }

    public boolean includes(NodeReport node) {
        return lists.stream().anyMatch(list -> list.contains(node.id()));
    }

    /** The members that vote, also those that are down. */
    public List<NodeReport> nodes() {
        return survey.reports().stream().filter(this::includes).toList();
    }

    public boolean isMajority(Predicate<NodeReport> nodes) {
        Set<String> ids = survey.reports().stream().filter(nodes).map(NodeReport::id).collect(Collectors.toSet());
        return lists.stream().allMatch(list -> 2 * list.stream().filter(ids::contains).count() > list.size());
    }

    /** Whether so many named voters are down that the others can decide nothing, not even on another list. */
    public boolean lackMajority() {
        return areNamed() && !isMajority(NodeReport::runs);
    }

    /** Why a command changes nothing, with the next step; empty unless the voters {@link #lackMajority}. */
    public Optional<String> objection() {
        return !lackMajority() ? Optional.empty()
                : Optional.of("no majority of the voters runs; nothing was changed. " + new Advice(survey).regainVoters().text());
    }

    /** The voters at whose addresses no process answers. */
    List<NodeReport> down() {
        return nodes().stream().filter(node -> !node.runs()).toList();
    }

    // ---- other lists ----

    /** Whether all members that answer can count named voters. */
    public boolean canBeNamed() {
        return survey.answering().stream().allMatch(NodeReport::isGranary);
    }

    /** An odd number of nodes in as many places as possible; fewer than three only if no more nodes answer. */
    List<NodeReport> best() {
        int most = Math.min(areNamed() ? seats() : USUAL, survey.members().answering().size());
        return filled(List.of(), Math.max(USUAL, most % 2 == 0 ? most - 1 : most), _ -> true);
    }

    /** The voters that answer and stay. Other members take the free seats, as far as there are any. */
    List<NodeReport> among(Predicate<NodeReport> staying) {
        return filled(survey.answering().stream().filter(staying).filter(node -> lists.getLast().contains(node.id())).toList(),
                seats(), staying);
    }

    /** The voters with a new member, if it completes a named list that is too short, even in number, or has an empty seat. */
    Optional<List<NodeReport>> completedBy(NodeReport newcomer) {
        int wanted = Math.max(USUAL, seats() % 2 == 0 ? seats() + 1 : seats());
        // a voter that is down keeps its seat until del-node passes it on
        if (!areNamed() || areChanging() || lackMajority() || includes(newcomer) || nodes().size() == wanted
                || !nodes().stream().allMatch(NodeReport::reachable)) {
            return Optional.empty();
        }
        List<NodeReport> kept = Stream.concat(nodes().stream(), Stream.of(newcomer)).toList();
        return Optional.of(filled(kept, wanted, _ -> true)).filter(list -> list.size() == wanted);
    }

    /** The voters after a lost majority. */
    public List<NodeReport> survivors() {
        return among(_ -> true);
    }

    private List<NodeReport> filled(List<NodeReport> kept, int count, Predicate<NodeReport> eligible) {
        List<NodeReport> chosen = new ArrayList<>(kept);
        List<NodeReport> others = new ArrayList<>(survey.members().answering().stream().filter(eligible).toList());
        others.removeAll(kept);
        while (chosen.size() < count && !others.isEmpty()) {
            chosen.add(Collections.min(others, Comparator.<NodeReport>comparingLong(node -> beside(node, chosen, FailureDomain.MACHINE))
                    .thenComparingLong(node -> beside(node, chosen, FailureDomain.ZONE))
                    .thenComparing(node -> !node.isWitness()).thenComparing(node -> !includes(node))));
            others.remove(chosen.getLast());
        }
        return survey.reports().stream().filter(chosen::contains).toList();
    }

    private static long beside(NodeReport node, List<NodeReport> others, FailureDomain domain) {
        return others.stream().filter(other -> domain.of(other).equals(domain.of(node))).count();
    }

    /** A node whose place has half of the seats or more. */
    private static Optional<NodeReport> crowded(List<NodeReport> voters, int seats, FailureDomain domain) {
        return voters.stream().filter(voter -> 2 * beside(voter, voters, domain) >= seats).findFirst();
    }

    /** The next step towards named voters that go on without any one node, machine or zone. */
    Remedy improvement(FailureDomain domain) {
        if (!down().isEmpty()) {
            return new Advice(survey).start(down());
        }
        String place = survey.caller().local() ? "" : domain == FailureDomain.ZONE ? " in a further zone" : " on a further machine";
        return spreadOver(domain).orElse(Remedy.of(Remedy.Action.SET_VOTERS,
                "Start an empty node" + place + ", and run " + new Advice(survey).addReplica(), place));
    }

    /** The command that names such voters; empty if the members are in too few places. */
    Optional<Remedy> spreadOver(FailureDomain domain) {
        return Stream.of(best(), filled(List.of(), USUAL, _ -> true)).filter(list -> crowded(list, list.size(), domain).isEmpty())
                .findFirst().map(list -> Remedy.of(Remedy.Action.SET_VOTERS, "Run " + command(list), list));
    }

    private String command(List<NodeReport> list) {
        return survey.command("voters", "--set " + list.stream().map(node -> node.address().toString()).collect(Collectors.joining(",")));
    }

    /** The warning before a cluster whose owners vote shrinks to this number of them; empty if failovers stay as they are. */
    public Optional<String> beforeShrinkingTo(long owners) {
        return areNamed() || seats() < USUAL || owners >= USUAL || !canBeNamed() ? Optional.empty()
                : Optional.of("With fewer than three shards, an automatic failover needs named voters. Run " + command(best()));
    }

    // ---- reports ----

    /** The findings about a named list, and about witnesses that are not on it. */
    public List<Finding> findings() {
        List<Finding> found = new ArrayList<>();
        if (areChanging()) {
            return found;
        }
        if (areNamed() && seats() < USUAL) {
            found.add(new Finding(survey.answering().size() < USUAL ? Kind.VOTERS_WEAK : Kind.VOTER_MISSING,
                    "the cluster has only " + Phrases.count(seats(), "voter", "voters") + ", and stops if a voter fails",
                    improvement(FailureDomain.NODE), List.of(), SlotSet.EMPTY));
        } else if (areNamed() && seats() % 2 == 0) {
            found.add(weak("the number of voters is even: " + seats() + " survive no more failures than " + (seats() - 1),
                    FailureDomain.NODE));
        } else if (areNamed()) {
            Stream.of(FailureDomain.MACHINE, FailureDomain.ZONE).flatMap(domain -> badPlace(domain).stream()).limit(1).forEach(found::add);
        }
        survey.answering().stream().filter(node -> node.isWitness() && !includes(node)).forEach(witness -> found.add(
                Finding.of(Kind.VOTERS_WEAK, witness, "the witness " + witness.address() + " has no vote")
                        .then(Remedy.own("Remove it, or run " + command(filled(List.of(witness), best().size(), _ -> true))))));
        return found;
    }

    /** A cluster that is all in one place is there by intention. */
    private Optional<Finding> badPlace(FailureDomain domain) {
        Set<String> places = survey.answering().stream().map(domain::of).collect(Collectors.toSet());
        List<NodeReport> voters = nodes().stream().filter(NodeReport::reachable).toList();
        return crowded(voters, seats(), domain).filter(_ -> places.size() > 1 && !places.contains("")).map(voter -> weak(
                "the " + domain.word() + " " + domain.of(voter) + " has " + beside(voter, voters, domain) + " of the " + seats()
                        + " voters, so the cluster stops if it fails", domain));
    }

    private Finding weak(String text, FailureDomain domain) {
        return new Finding(Kind.VOTERS_WEAK, text, improvement(domain), List.of(), SlotSet.EMPTY);
    }

    /** One line for people: {@code 10.0.0.1:7001, 10.0.0.2:7001 (down), 10.0.0.3:7001 (witness)}. */
    public String text() {
        return (areNamed() ? "" : "the primaries with slots: ") + lists.stream()
                .map(list -> list.stream().map(this::name).sorted().collect(Collectors.joining(", ")))
                .collect(Collectors.joining("; changing to "));
    }

    private String name(String id) {
        return survey.find(id).map(node -> node.address() + (!node.runs() ? " (down)" : node.isWitness() ? " (witness)" : ""))
                .orElse("an empty seat");
    }

    /** The same for programs. */
    public Map<String, Object> facts() {
        return ImmutableMap.of(
                "named", areNamed(),
                "changing", areChanging(),
                "majority", isMajority(NodeReport::runs),
                "ids", lists.getLast(),
                "text", text());
    }
}

package io.granary.tools.cluster;

import io.granary.node.config.Promise;
import io.granary.slots.SlotSet;
import io.granary.tools.client.Address;
import io.granary.tools.cluster.NodePromise.Quorum;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The survey that a planned layout would give once all its replicas are in sync. It has no rules of its own: {@link Survival} judges it as
 * it judges a running cluster.
 */
public final class Forecast {

    private static final InfoText STATE_OK = InfoText.parse("cluster_state:ok");

    /** The fields of INFO with the settings that decide when a shard takes writes. */
    private static final List<String> WRITE_SETTINGS =
            List.of("promise", "write_quorum", "min_replicas_to_write", "min_slaves_good_slaves");

    private final Survey survey;

    /**
     * The planned role of a node that answers.
     *
     * @param primary the node itself if it is a primary
     */
    public record Role(NodeReport node, NodeReport primary, SlotSet slots) {

        private boolean isPrimary() {
            return node.id().equals(primary.id());
        }
    }

    private Forecast(Survey survey) {
        this.survey = survey;
    }

    /**
     * The forecast for a running cluster. New primaries are expected to have the settings of the current ones.
     *
     * @param voters the IDs of the named voters; empty if the primaries with slots vote
     */
    public static Forecast of(Survey cluster, List<Role> roles, List<String> voters) {
        Forecast forecast = of(roles, cluster.owners().getFirst().info().fields());
        return voters.isEmpty() ? forecast : forecast.withVoters(voters);
    }

    /**
     * The forecast for a new cluster.
     *
     * @param chosen see {@link PromiseSwitch#choose}
     */
    public static Forecast of(Survey nodes, Placement placement, @Nullable Promise chosen) {
        Map<Address, NodeReport> reports = nodes.reports().stream().collect(Collectors.toMap(NodeReport::address, node -> node));
        List<Role> roles = nodes.reports().stream().map(node -> new Role(node,
                reports.getOrDefault(placement.primaries().get(node.address()), node),
                SlotSet.of(Stream.ofNullable(placement.slots().get(node.address())).toList()))).toList();
        NodeReport first = roles.stream().filter(role -> !role.slots.isEmpty()).findFirst().orElseThrow().node;
        Map<String, String> settings = new HashMap<>(first.info().fields());
        if (chosen != null && !(chosen == Promise.ON && first.info().text("promise").equals(Promise.ZONES.word()))) {
            settings.put("promise", chosen.word());
            settings.put("write_quorum", chosen == Promise.OFF ? "no" : chosen == Promise.ON ? "majority" : "zones");
        }
        return of(roles, settings);
    }

    private static Forecast of(List<Role> roles, Map<String, String> settings) {
        Quorum quorum = Quorum.of(settings.getOrDefault("write_quorum", "no"));
        List<NodeEntry> entries = roles.stream().map(Forecast::entry).toList();
        return new Forecast(new Survey(roles.stream().map(role -> new NodeReport(role.node.address(), role.node.contact(), entry(role),
                entries, STATE_OK, info(role, roles, settings, quorum), role.node.keys(), List.of())).toList()));
    }

    private static NodeEntry entry(Role role) {
        NodeEntry now = role.node.self();
        Set<String> flags = new HashSet<>(now.flags());
        flags.remove(role.isPrimary() ? "slave" : "master");
        flags.add(role.isPrimary() ? "master" : "slave");
        return new NodeEntry(now.id(), now.address(), now.busPort(), now.hostname(), flags, role.isPrimary() ? "-" : role.primary.id(),
                now.configEpoch(), true, role.slots.ranges(), List.of());
    }

    private static InfoText info(Role role, List<Role> roles, Map<String, String> settings, Quorum quorum) {
        Map<String, String> fields = new HashMap<>(role.node.info().fields());
        for (String setting : WRITE_SETTINGS) {
            fields.compute(setting, (_, _) -> settings.get(setting));
        }
        List<NodeReport> replicas = roles.stream().filter(other -> !other.isPrimary() && other.primary.equals(role.primary))
                .map(Role::node).toList();
        List<NodeReport> counting = ClusterPromise.counting(role.primary, replicas, quorum == Quorum.ZONES);
        fields.put("master_link_status", "up");
        fields.put("write_quorum_counted", counting.contains(role.node) ? "1" : "0");
        fields.put("write_quorum_replicas", Integer.toString(quorum == Quorum.NO || !role.primary.isGranary() ? -1 : counting.size()));
        return new InfoText(fields);
    }

    public Survival survival() {
        return Survival.of(survey).orElseThrow();
    }

    /** The same layout with the voters that {@link VoterSwitch#requireNamed} would name. */
    public Forecast withBestVoters() {
        return withVoters(survey.voters().best().stream().map(NodeReport::id).toList());
    }

    /** Whether the primaries vote, and the layout would survive more with named voters. */
    public boolean needsVoters() {
        return !survey.voters().areNamed() && survey.voters().canBeNamed() && withBestVoters().survival().exceeds(survival());
    }

    private Forecast withVoters(List<String> ids) {
        VoterReport voters = new VoterReport(0, List.of(ids));
        return new Forecast(new Survey(survey.reports().stream().map(node -> new NodeReport(node.address(), node.contact(), node.self(),
                node.known(), node.cluster(), node.info(), node.keys(), node.told(), voters)).toList()));
    }
}

package io.granary.tools.dashboard;

import io.granary.slots.Slot;
import io.granary.slots.SlotSet;
import io.granary.tools.client.Address;
import io.granary.tools.cluster.Contact;
import io.granary.tools.cluster.NodeEntry;
import io.granary.tools.move.MigrationJob;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.BinaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * The whole cluster at one moment.
 *
 * @param atMs Unix time
 * @param nodes the shards in the order of their lowest addresses, so that they keep their places when slots move. In each shard the
 *     primary comes first. A node that has just joined is missing until it has answered for the first time.
 */
record Picture(long atMs, Topology topology, List<NodePicture> nodes) {

    private static final Comparator<Address> BY_ADDRESS = Comparator.comparing(Address::host).thenComparingInt(Address::port);

    static final Picture EMPTY = new Picture(0, Topology.UNKNOWN, List.of());

    static Picture of(long atMs, long nowNs, Topology topology, Map<String, NodeWatch> watches) {
        Map<String, NodePicture> nodes = new LinkedHashMap<>();
        topology.entries().forEach((id, entry) -> {
            NodeWatch watch = watches.get(id);
            if (watch != null && watch.isKnown(nowNs)) {
                nodes.put(id, node(entry, topology, watch, watches.get(entry.primaryId()), nowNs));
            }
        });
        return new Picture(atMs, topology, inOrder(nodes.values()));
    }

    private static NodePicture node(
            NodeEntry entry, Topology topology, NodeWatch watch, @Nullable NodeWatch primary, long nowNs) {
        Contact contact = watch.contact(nowNs);
        boolean answers = contact instanceof Contact.Answered;
        Sample last = watch.last();
        double lag = entry.isPrimary() || primary == null || !answers || !primary.answers(nowNs) ? Double.NaN
                : Math.max(0, primary.last().count("master_repl_offset") - last.count("slave_repl_offset"));
        return new NodePicture(entry.id(), watch.address(), entry.isPrimary() ? "" : entry.primaryId(),
                topology.slotsOf(entry.id()), last, answers ? Activity.between(watch.before(), last, lag) : Activity.UNKNOWN,
                NodePicture.state(last, entry, contact), contact);
    }

    private static List<NodePicture> inOrder(Collection<NodePicture> nodes) {
        Map<String, Address> places = new HashMap<>();
        nodes.forEach(node -> places.merge(node.shard(), node.address(), BinaryOperator.minBy(BY_ADDRESS)));
        List<NodePicture> sorted = new ArrayList<>(nodes);
        sorted.sort(Comparator
                .comparing((NodePicture node) -> Objects.requireNonNull(places.get(node.shard())), BY_ADDRESS)
                .thenComparing(NodePicture::shard)
                .thenComparing(node -> !node.isPrimary())
                .thenComparing(node -> node.address().toString()));
        return sorted;
    }

    Optional<NodePicture> node(String id) {
        return nodes.stream().filter(node -> node.id().equals(id)).findFirst();
    }

    /** The name of a node for people. */
    String name(String id) {
        return node(id).map(node -> node.address().toString()).orElse(id);
    }

    /** The activity of all nodes together. The sum of their keys would count those of replicas again. */
    Activity total(long keys) {
        return nodes.stream().map(NodePicture::activity).reduce(Activity.UNKNOWN, Activity::plus).withKeys((double) keys);
    }

    /** Why the {@link #owners} do not have all keys; empty if they do. */
    List<String> missingKeys() {
        List<String> reasons = new ArrayList<>();
        nodes.stream().filter(node -> node.problem() != null && !node.slots().isEmpty())
                .forEach(node -> reasons.add("the keys of " + node.address() + " are missing, because it does not answer"));
        int unowned = Slot.COUNT - nodes.stream().mapToInt(node -> node.slots().size()).sum();
        if (unowned > 0) {
            reasons.add(String.format(Locale.ROOT, "the keys of %,d of the slots are missing, because no owner is known", unowned));
        }
        return reasons;
    }

    List<NodePicture> answering() {
        return nodes.stream().filter(node -> node.problem() == null).toList();
    }

    /** The primaries that answer and own slots. */
    List<NodePicture> owners() {
        return answering().stream().filter(node -> !node.slots().isEmpty()).toList();
    }

    /** The slots that move with all their data, each move listed once. */
    List<MigrationJob> migrations() {
        Map<String, MigrationJob> jobs = new LinkedHashMap<>();
        answering().stream().flatMap(node -> node.sample().migrations().stream()).forEach(job -> jobs.putIfAbsent(job.name(), job));
        return List.copyOf(jobs.values());
    }

    /** The slots that move key by key, by their targets. */
    Map<String, SlotSet> opened() {
        Map<String, SlotSet> opened = new LinkedHashMap<>();
        for (NodePicture node : answering()) {
            NodeEntry self = node.sample().self();
            if (self != null) {
                self.open().forEach(open -> opened.merge(
                        open.importing() ? node.id() : open.peerId(), SlotSet.of(open.slot()), SlotSet::plus));
            }
        }
        return opened;
    }
}

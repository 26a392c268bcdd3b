package io.granary.tools.dashboard;

import io.granary.slots.SlotSet;
import io.granary.tools.cluster.NodeEntry;
import io.granary.tools.dashboard.NodePicture.State;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.LongFunction;

/**
 * What has happened in a cluster, as the differences between one picture and the next show it. Events of the same kind that
 * follow each other within seconds become one, such as the steps of a rebalance.
 */
final class Timeline {

    private static final int EVENTS_KEPT = 200;
    private static final long ONE_EVENT_MS = 10_000;
    /** Replies to writes that a node cannot make safe, by their error codes. */
    private static final List<String> FAILED_WRITES = List.of("MISCONF", "NOREPLICAS", "OOM", "CLUSTERDOWN", "UNCONFIRMED");
    private static final Map<String, String> FILES = Map.of("rdb_last_bgsave_status", "could not save its snapshot",
            "aof_last_write_status", "could not write its append-only file",
            "aof_last_bgrewrite_status", "could not rewrite its append-only file");
    /** Directives that follow the role of the node, and that of the last backup, which is an event of its own. */
    private static final List<String> NO_CHANGE = List.of("replicaof", "slaveof", "last-backup");

    /** How much an event matters; also its class on the page. */
    private enum Weight { BAD, GOOD, CHANGE }

    /**
     * @param key equal for events that become one, whose counts are added up
     * @param nodes the nodes of an event that counts nodes; else empty
     */
    private record Event(long at, Weight weight, String key, long count, Set<String> nodes, LongFunction<String> text) {

        Event after(Event earlier) {
            Set<String> all = new HashSet<>(earlier.nodes);
            all.addAll(nodes);
            return new Event(at, weight, key, all.isEmpty() ? earlier.count + count : all.size(), all, text);
        }
    }

    /** An event for the page. */
    record Entry(long at, String weight, String text) {}

    /** A node in two pictures that follow each other. */
    private record Change(NodePicture then, NodePicture now) {}

    private final Deque<Event> events = new ArrayDeque<>();
    private long nowMs;

    /** The events, the latest first. */
    List<Entry> entries() {
        return events.stream().map(event -> new Entry(
                event.at(), event.weight().name().toLowerCase(Locale.ROOT), event.text().apply(event.count()))).toList();
    }

    /** Adds the events between two pictures of the cluster. */
    void compare(Picture before, Picture after) {
        nowMs = after.atMs();
        compareMembers(before.topology().entries(), after.topology().entries());
        List<Change> changes = before.nodes().stream()
                .flatMap(then -> after.node(then.id()).stream().map(now -> new Change(then, now))).toList();
        // A failure comes first, because it is the cause of the other changes.
        changes.forEach(this::compareStates);
        changes.forEach(change -> compareRoles(before, after, change.then(), change.now()));
        changes.forEach(change -> compare(change.now().address().toString(), change.then().sample(), change.now().sample()));
        if (!before.topology().owned().equals(after.topology().owned())) {
            compareOwners(before, after);
        }
    }

    private void compareMembers(Map<String, NodeEntry> before, Map<String, NodeEntry> after) {
        after.forEach((id, entry) -> {
            if (!before.containsKey(id)) {
                add(Weight.CHANGE, entry.address() + " has joined the cluster");
            }
        });
        before.forEach((id, entry) -> {
            if (!after.containsKey(id)) {
                add(Weight.CHANGE, entry.address() + " has left the cluster");
            }
        });
    }

    private void compareStates(Change node) {
        State then = node.then().state();
        State now = node.now().state();
        String name = node.now().address().toString();
        if (then != State.DOWN && now == State.DOWN) {
            add(Weight.BAD, name + " does not answer: " + node.now().problem());
        }
        if (then != State.REFUSES && now == State.REFUSES) {
            add(Weight.BAD, name + " refuses this tool: " + node.now().problem());
        }
        if ((then == State.DOWN || then == State.REFUSES) && now != State.DOWN && now != State.REFUSES) {
            add(Weight.GOOD, name + " answers again");
        }
        if (then != State.CLUSTER_DOWN && now == State.CLUSTER_DOWN) {
            addNode(Weight.BAD, "cluster down", name,
                    nodes -> (nodes == 1 ? name + " calls" : nodes + " nodes call") + " the cluster down");
        }
    }

    private void compareRoles(Picture before, Picture after, NodePicture then, NodePicture now) {
        String name = now.address().toString();
        // A replica that follows the new primary of its own shard is no news.
        boolean otherShard = after.node(then.shard()).map(NodePicture::isPrimary).orElse(false);
        if (!now.isPrimary() && !then.primaryId().equals(now.primaryId()) && (then.isPrimary() || otherShard)) {
            add(Weight.CHANGE, name + " is a replica of " + after.name(now.primaryId()) + " now");
        }
        if (!then.isPrimary() && now.isPrimary() && !now.slots().isEmpty()) {
            add(Weight.CHANGE, name + " has taken over " + slots(now.slots().size()) + " from " + before.name(then.primaryId()));
        }
    }

    private void compare(String name, Sample then, Sample now) {
        if (then == Sample.NONE || now == Sample.NONE) {
            return;
        }
        if (now.uptimeSeconds() < then.uptimeSeconds()) {
            add(Weight.CHANGE, name + " was restarted");
            return;
        }
        long syncs = now.count("sync_full") - then.count("sync_full");
        if (syncs > 0) {
            add(Weight.CHANGE, "sync " + name, syncs, count ->
                    name + " has sent all its data to a replica " + (count == 1 ? "" : count + " times ") + "(full sync)");
        }
        for (String code : FAILED_WRITES) {
            long failed = errors(now, code) - errors(then, code);
            if (failed > 0) {
                add(Weight.BAD, code + " " + name, failed, count ->
                        name + " has refused " + (count == 1 ? "a command" : count + " commands") + " with " + code);
            }
        }
        FILES.forEach((field, text) -> {
            if (now.info().text(field).equals("err") && !then.info().text(field).equals("err")) {
                add(Weight.BAD, name + " " + text);
            }
        });
        if (now.count("last_backup_time") > then.count("last_backup_time")) {
            add(Weight.GOOD, "backup", 1, _ -> "A backup was taken");
        }
        if (now.configuration() != then.configuration() && !then.configuration().isEmpty()) {
            compareConfigurations(name, then.configuration(), now.configuration());
        }
    }

    /** Reads {@code errorstat_OOM:count=12}. */
    private static long errors(Sample sample, String code) {
        String text = sample.info().text("errorstat_" + code);
        return text.startsWith("count=") ? Long.parseLong(text.substring("count=".length())) : 0;
    }

    private void compareConfigurations(String name, Map<String, String> then, Map<String, String> now) {
        now.forEach((directive, value) -> {
            String old = then.get(directive);
            if (old != null && !old.equals(value) && !NO_CHANGE.contains(directive)) {
                String change = directive
                        + (isSecret(directive) ? " was changed" : " is " + shown(value) + " now, was " + shown(old));
                addNode(Weight.CHANGE, change, name, nodes -> (nodes == 1 ? name : nodes + " nodes") + ": " + change);
            }
        });
    }

    private static boolean isSecret(String directive) {
        return directive.contains("pass") || directive.contains("auth");
    }

    private static String shown(String value) {
        return value.isEmpty() ? "empty" : ReadableText.shortened(value, 80);
    }

    /** Slots that a replica takes over from its primary have not moved. */
    private void compareOwners(Picture before, Picture after) {
        after.topology().owned().forEach((id, slots) -> {
            SlotSet gained = slots.minus(before.topology().slotsOf(id));
            String shard = before.node(id).map(NodePicture::primaryId).orElse("");
            if (!gained.isEmpty()) {
                before.topology().owned().forEach((source, owned) -> {
                    int moved = owned.and(gained).size();
                    if (moved > 0 && !source.equals(shard)) {
                        String way = " moved from " + before.name(source) + " to " + after.name(id);
                        add(Weight.CHANGE, way, moved, count -> slots(count) + way);
                    }
                });
            }
        });
        int lost = before.topology().slotsCovered() - after.topology().slotsCovered();
        if (lost > 0) {
            add(Weight.BAD, slots(lost) + " without an owner");
        }
    }

    private static String slots(long count) {
        return String.format(Locale.ROOT, "%,d %s", count, count == 1 ? "slot" : "slots");
    }

    private void add(Weight weight, String text) {
        add(weight, text, 1, _ -> text);
    }

    private void add(Weight weight, String key, long count, LongFunction<String> text) {
        add(new Event(nowMs, weight, key, count, Set.of(), text));
    }

    private void addNode(Weight weight, String key, String node, LongFunction<String> text) {
        add(new Event(nowMs, weight, key, 1, Set.of(node), text));
    }

    private void add(Event event) {
        Optional<Event> earlier = events.stream().takeWhile(each -> nowMs - each.at() <= ONE_EVENT_MS)
                .filter(each -> each.key().equals(event.key())).findFirst();
        earlier.ifPresent(events::remove);
        events.addFirst(earlier.map(event::after).orElse(event));
        while (events.size() > EVENTS_KEPT) {
            events.removeLast();
        }
    }
}

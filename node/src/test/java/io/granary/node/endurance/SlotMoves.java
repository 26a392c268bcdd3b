package io.granary.node.endurance;

import static io.granary.node.kit.OneRequest.tryAsk;

import io.granary.gossip.ClusterView;
import io.granary.gossip.HandOvers;
import io.granary.node.endurance.feature.Pause;
import io.granary.resp.Frame;
import io.granary.slots.Slot;
import io.granary.slots.kit.Connection;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ThreadLocalRandom;

/** An operator who moves slots with {@code CLUSTER MIGRATESLOTS}. */
record SlotMoves(PlayCluster cluster) {

    private static final int MOVED_SLOTS = 100;
    /** Some features use hundreds of slots. */
    private static final int MOVES_PER_STEP_MAX = 4;
    private static final int END_SECONDS_MAX = 90;
    private static final Set<String> ENDED = Set.of("success", "failed", "cancelled");

    /**
     * Asks the node to move slots that clients use to another primary, and that primary to move them back. A node refuses this if it is
     * not their primary.
     */
    void some(int port, int preferredSlot, boolean andBack) {
        List<Integer> slots = cluster.usedSlots().stream().sorted(Comparator.comparing(slot -> slot != preferredSlot)).toList();
        String nodes = tryAsk(port, "CLUSTER", "NODES");
        List<String> others = nodes.lines().filter(line -> line.contains("master") && !line.contains("myself")).toList();
        if (slots.isEmpty() || others.isEmpty()) {
            return;
        }
        String there = others.get(ThreadLocalRandom.current().nextInt(others.size()));
        String here = nodes.lines().filter(line -> line.contains("myself")).findFirst().orElseThrow();
        for (int i = 0, moves = 0; i < slots.size() && moves < MOVES_PER_STEP_MAX; i++) {
            int slot = slots.get(i);
            moves += from(slot, port, idOf(there)) ? 1 : 0;
            if (moves > 0 && andBack) {
                cluster.ports().stream().filter(other -> there.contains(":" + other + "@")).findFirst()
                        .ifPresent(target -> cluster.await(PlayCluster.WAIT_SECONDS, () -> from(slot, target, idOf(here))));
                return;
            }
        }
    }

    private static String idOf(String line) {
        return line.substring(0, line.indexOf(' '));
    }

    /** Asks a node to move a slot and some that follow it. Returns whether it does. */
    boolean from(int slot, int source, String target) {
        int first = Math.min(slot, Slot.COUNT - MOVED_SLOTS);
        return tryAsk(source, "CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", Integer.toString(first), Integer.toString(first + MOVED_SLOTS - 1),
                "NODE", target).equals("OK");
    }

    /** Returns false if a move does not end. A target whose source has lost its power learns that only from {@code repl-timeout}. */
    boolean awaitEnd() {
        for (int seconds = 0; anyIsRunning(); seconds++) {
            if (seconds == END_SECONDS_MAX) {
                return false;
            }
            Pause.ms(1000);
        }
        return true;
    }

    private boolean anyIsRunning() {
        return cluster.memberPorts().stream().anyMatch(SlotMoves::isRunningAt)
                || cluster.runningViews().anyMatch(view -> !view.handOvers().equals(HandOvers.NONE));
    }

    private static boolean isRunningAt(int port) {
        try (Connection operator = Connection.to(port)) {
            return isRunningAt(operator);
        } catch (IOException failure) {
            throw new UncheckedIOException(failure);
        }
    }

    /** Also true if the node cannot tell, because it loads its data. */
    private static boolean isRunningAt(Connection node) {
        Frame jobs = node.ask("CLUSTER", "GETSLOTMIGRATIONS");
        return jobs.isError() || jobs.items().stream().map(Frame::items)
                .anyMatch(job -> !ENDED.contains(job.get(job.indexOf(Frame.Bulk.of("state")) + 1).text()));
    }

    /** Asks a primary to move all its slots. */
    void all(ClusterView source, String target) {
        List<String> words = new ArrayList<>(List.of("CLUSTER", "MIGRATESLOTS", "SLOTSRANGE"));
        source.ranges().stream().filter(range -> source.isMine(range.first()))
                .forEach(range -> words.addAll(List.of(Integer.toString(range.first()), Integer.toString(range.last()))));
        words.addAll(List.of("NODE", target));
        tryAsk(source.myself().knownPort(), words.toArray(String[]::new));
    }
}

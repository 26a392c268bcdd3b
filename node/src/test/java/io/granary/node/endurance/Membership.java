package io.granary.node.endurance;

import static io.granary.node.kit.OneRequest.tryAsk;

import io.granary.gossip.NodeId;
import io.granary.gossip.NodeView;
import io.granary.node.endurance.feature.Pause;
import io.granary.node.simulation.Simulation;
import io.granary.node.trial.FolderCopy;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * An operator who adds and removes nodes of a simulated cluster, and replaces lost disks: docs/operating/troubleshooting.md. {@code CLUSTER
 * FORGET} overrules the votes, so no other step runs meanwhile. But faults meet the first sync of a new node, and the first move to it.
 */
record Membership(PlayCluster cluster, Turns turns, SlotMoves moves) {

    private static final String LOG = "log";
    private static final int DOWN_MS_MAX = 2000;
    private static final int COPY_AGE_MS_MAX = 4000;
    private static final int EMPLOY_SECONDS_MAX = 2;

    void change(Step step, int port) {
        List<Integer> newNodes = new ArrayList<>();
        turns.alone(() -> {
            Simulation.note("step " + step + " at " + port);
            if (cluster.spares().contains(port)) {
                return;
            }
            if (step.kind() == Step.Kind.LOST_DATA) {
                loseData(port);
                return;
            }
            turns.awaitEarlierOrders();
            if (step.kind() == Step.Kind.LOST_DISK) {
                loseDisk(port);
            } else if (step.kind() == Step.Kind.LEAVE || cluster.spares().isEmpty()) {
                leave(port);
            }
            if (step.kind() != Step.Kind.LEAVE && !cluster.spares().isEmpty()) {
                newNodes.add(meet(Collections.min(cluster.spares())));
            }
        });
        boolean asPrimary = step.kind() == Step.Kind.JOIN && ThreadLocalRandom.current().nextBoolean();
        for (int newNode : newNodes) {
            turns.together(() -> cluster.await(EMPLOY_SECONDS_MAX, () -> employ(newNode, asPrimary, cluster.usedSlot(step))));
        }
    }

    /** A primary first gives its slots to another one. The last primary stays. */
    private void leave(int port) {
        List<Integer> primaries = primariesWithSlots();
        if (primaries.equals(List.of(port))) {
            return;
        }
        if (primaries.contains(port)) {
            List<Integer> heirs = primaries.stream().filter(other -> other != port).toList();
            moves.all(cluster.at(port).view(), cluster.at(heirs.get(ThreadLocalRandom.current().nextInt(heirs.size()))).id().hex());
            turns.awaitEarlierOrders();
        }
        // the move fails if the heir has too little memory
        if (!primariesWithSlots().contains(port) && cluster.at(port).view().replicasOf(cluster.at(port).id()).isEmpty()) {
            NodeId id = cluster.at(port).id();
            new VoterChanges(cluster).replace(id);
            cluster.at(port).kill(false);
            remove(port, id.hex());
        }
    }

    private List<Integer> primariesWithSlots() {
        return cluster.runningViews().filter(view -> !view.ownedBy(view.myself()).isEmpty()).map(view -> view.myself().knownPort())
                .toList();
    }

    /** The machine loses its power and all files. Does nothing if no other node could replace it. */
    private void loseDisk(int port) {
        List<Integer> shard = cluster.shardOfNode(port);
        if (shard.size() < 2 || (shard.getFirst() == port && !primariesWithSlots().contains(port))
                || !cluster.hasMajorityWithout(List.of(port))) {
            return;
        }
        String id = cluster.at(port).id().hex();
        cluster.at(port).kill(true);
        Simulation.note("the disk of " + port + " is lost");
        require("no replica replaces " + port, () -> cluster.runningViews()
                .allMatch(view -> view.ranges().stream().noneMatch(range -> range.owner().id().hex().equals(id))));
        remove(port, id);
        new VoterChanges(cluster).replace(new NodeId(id));
    }

    /** The node returns under its name, but without its keys. */
    private void loseData(int port) {
        if (cluster.shardOfNode(port).size() > 1) {
            cluster.restart(port, ThreadLocalRandom.current().nextBoolean(), () -> {
                Simulation.note("the data files of " + port + " are lost");
                cluster.at(port).loseData();
                Pause.ms(ThreadLocalRandom.current().nextInt(DOWN_MS_MAX));
            });
        }
    }

    /**
     * The folder stays as it is if it has the only copy of a shard, or knows a node that an operator would have to remove again. So does
     * one that knows no other node: its node could not ask any, and an operator would have to decide ({@code ForgottenReplicaTest}).
     */
    void setBack(int port) {
        Set<NodeId> known = new HashSet<>();
        List<FolderCopy> copies = new ArrayList<>();
        turns.together(() -> {
            known.addAll(knownNodes());
            cluster.restart(port, false, () -> {
                if (hasStoredAnotherNode(port)) {
                    copies.add(cluster.at(port).copyFolder());
                }
            });
        });
        Pause.ms(ThreadLocalRandom.current().nextInt(COPY_AGE_MS_MAX));
        turns.alone(() -> {
            if (!copies.isEmpty() && !known.isEmpty() && knownNodes().containsAll(known) && cluster.shardOfNode(port).size() > 1) {
                cluster.restart(port, ThreadLocalRandom.current().nextBoolean(), () -> {
                    Simulation.note("the folder of " + port + " is set back");
                    copies.getFirst().restore();
                    Pause.ms(ThreadLocalRandom.current().nextInt(DOWN_MS_MAX));
                });
            }
        });
    }

    private boolean hasStoredAnotherNode(int port) {
        try (Stream<String> lines = Files.lines(cluster.at(port).folder().resolve("nodes.conf"))) {
            return lines.filter(line -> line.matches("\\p{XDigit}{40} .*")).count() > 1;
        } catch (IOException failure) {
            throw new UncheckedIOException(failure);
        }
    }

    private Set<NodeId> knownNodes() {
        return cluster.runningViews().flatMap(view -> view.nodes().stream()).map(NodeView::id).collect(Collectors.toSet());
    }

    /** Lets all members forget a node that has ended. */
    private void remove(int port, String id) {
        cluster.exclude(cluster.at(port));
        cluster.at(port).disk().erase(cluster.at(port).folder(), Set.of(LOG));
        for (int member : cluster.memberPorts()) {
            require(member + " does not forget " + port,
                    () -> tryAsk(member, "CLUSTER", "FORGET", id).equals("OK") || !tryAsk(member, "CLUSTER", "NODES").contains(id));
        }
        Simulation.note(port + " has left the cluster");
    }

    /** Starts a new node on a free machine, and makes it known to all members. */
    private int meet(int port) {
        int member = cluster.memberPorts().getFirst();
        cluster.start(port);
        cluster.include(cluster.at(port));
        tryAsk(port, "CLUSTER", "MEET", "127.0.0.1", Integer.toString(member));
        turns.awaitCalm();
        return port;
    }

    /** Gives a new node the slot, or makes it a replica of the slot's primary. Returns whether the order was accepted. */
    private boolean employ(int port, boolean asPrimary, int slot) {
        List<Integer> shard = cluster.shardOfSlot(slot);
        boolean accepted = !shard.isEmpty() && (asPrimary ? moves.from(slot, shard.getFirst(), tryAsk(port, "CLUSTER", "MYID"))
                : tryAsk(port, "CLUSTER", "REPLICATE", tryAsk(shard.getFirst(), "CLUSTER", "MYID")).equals("OK"));
        if (accepted) {
            Simulation.note(port + " has joined as a " + (asPrimary ? "primary" : "replica"));
        }
        return accepted;
    }

    private void require(String otherwise, BooleanSupplier condition) {
        if (!cluster.await(PlayCluster.WHOLE_SECONDS, condition)) {
            throw new IllegalStateException(otherwise + cluster.describe());
        }
    }
}

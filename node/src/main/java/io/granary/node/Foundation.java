package io.granary.node;

import io.granary.node.condition.NodeCondition;
import io.granary.node.config.Configuration;
import io.granary.node.fault.Faults;
import io.granary.node.fault.NodeThreads;
import io.granary.node.info.NodeFacts;
import io.granary.node.log.NodeLog;
import io.granary.node.network.Transport;
import io.granary.node.process.Grant;
import io.granary.node.process.MemoryBudget;
import io.granary.node.process.MemoryConsumer;
import io.granary.node.process.Shutdown;
import io.granary.node.shared.Sharing;
import io.granary.node.system.Clock;
import io.granary.node.system.RandomNames;
import io.granary.node.tls.NodeTls;
import io.granary.slots.keyspace.JavaHeap;
import io.granary.slots.memory.AllocationGate;
import io.granary.slots.memory.Spill;
import io.granary.slots.memory.SpilledBuffers;
import java.security.SecureRandom;
import java.util.SplittableRandom;

/**
 * What all parts of a node use: its settings, its surroundings, and the places where parts report their state and their faults.
 *
 * @param random each part takes a generator of its own from it
 */
record Foundation(
        Configuration configuration, Surroundings surroundings, NodeLog log, Shutdown shutdown, Sharing sharing, NodeCondition condition,
        Faults faults, NodeTls tls, RandomNames names, Transport transport, NodeFacts facts, SplittableRandom random) {

    /**
     * @param halt stops all commands after a fault
     * @param heap applies only if the node has the process for itself
     */
    static Foundation of(
            Configuration configuration, Surroundings surroundings, NodeLog log, Shutdown shutdown, NodeCondition condition,
            Runnable halt, JavaHeap.Budget heap, Spill.Source spills) {
        Clock clock = surroundings.clock();
        SplittableRandom random = new SplittableRandom(new SecureRandom().nextLong());
        // first, because shared settings replace those of the node's own file
        Sharing sharing = new Sharing(configuration, surroundings.disk(), clock, random.split(), log);
        condition.rules(surroundings.rules());
        condition.budget(new MemoryBudget(configuration, surroundings.memory(), clock));
        RandomNames names = new RandomNames(random.split());
        Transport transport = Transport.of(configuration.choice("io-transport").value());
        String shortcoming = transport.shortcoming();
        if (shortcoming != null) {
            log.warning(shortcoming);
        }
        NodeFacts facts = new NodeFacts(
                names.get(), names.get(), clock.unixMs(), ProcessHandle.current().pid(), "granary-server",
                configuration.file() == null ? "" : configuration.file().toString(), configuration.flag("cluster-enabled").value(),
                transport.word());
        Faults faults = new Faults(log, clock, shutdown, halt,
                task -> surroundings.memory() == null ? AllocationGate.enabledIn(task)
                        : AllocationGate.enabledIn(bytes -> exceedsLimit(condition, bytes),
                                JavaHeap.within(heap, () -> SpilledBuffers.to(spills).run(task))));
        return new Foundation(
                configuration, surroundings, log, shutdown, sharing, condition, faults,
                new NodeTls(configuration, clock, log, faults.threads()), names, transport, facts, random);
    }

    /** A node has to load each file that it has written, and the limit also counts memory that Linux can reclaim. */
    private static boolean exceedsLimit(NodeCondition condition, long unclaimedBytes) {
        return !condition.loading() && condition.budget().request(MemoryConsumer.UNCLAIMED, unclaimedBytes) != Grant.NOW;
    }

    NodeThreads threads() {
        return faults.threads();
    }

    Clock clock() {
        return surroundings.clock();
    }

    /** Whether the node is in cluster mode. */
    boolean clustered() {
        return facts.clustered();
    }
}

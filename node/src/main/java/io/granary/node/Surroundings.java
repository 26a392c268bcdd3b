package io.granary.node;

import io.granary.node.condition.ClientRules;
import io.granary.node.network.PeerNetwork;
import io.granary.node.network.PeerProtection;
import io.granary.node.process.MemoryMeter;
import io.granary.node.system.Clock;
import io.granary.persistence.disk.Disk;
import io.granary.persistence.disk.FileDisk;
import java.net.InetAddress;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * What a node uses of its machine. A test can replace each part.
 *
 * @param network the connections that the node opens to other nodes of its cluster
 * @param isPublic whether an address may be that of any machine on the internet
 * @param rules what happens to the commands of clients; null on a server
 * @param memory measures the process; null if the node runs inside another program
 */
public record Surroundings(
        Clock clock, Disk disk, PeerNetwork network, Predicate<InetAddress> isPublic, @Nullable ClientRules rules,
        @Nullable MemoryMeter memory) {

    /** The clock, the file systems and the network of this machine. */
    public static final Surroundings MACHINE =
            new Surroundings(Clock.SYSTEM, new FileDisk(), PeerNetwork.DIRECT, PeerProtection::isPublic, null);

    /** The surroundings of a node inside another program. */
    public Surroundings(Clock clock, Disk disk, PeerNetwork network, Predicate<InetAddress> isPublic, @Nullable ClientRules rules) {
        this(clock, disk, network, isPublic, rules, null);
    }

    /** The same for a node that has the process for itself. */
    public Surroundings with(MemoryMeter meter) {
        return new Surroundings(clock, disk, network, isPublic, rules, meter);
    }

    /** The same with another clock. */
    public Surroundings with(Clock other) {
        return new Surroundings(other, disk, network, isPublic, rules, memory);
    }

    /** The same with another disk. */
    public Surroundings with(Disk other) {
        return new Surroundings(clock, other, network, isPublic, rules, memory);
    }
}

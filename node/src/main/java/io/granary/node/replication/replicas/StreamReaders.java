package io.granary.node.replication.replicas;

import io.granary.slots.command.FeatureLevel;
import java.util.Optional;

/** All readers of the replication stream: replicas, and also standby clusters and continuous backups, which restrict no command. */
public record StreamReaders(Replicas replicas) {

    /** The name of a reader that lacks a feature level. */
    public Optional<String> lacking(FeatureLevel level) {
        return replicas.links().stream().filter(link -> !link.terms().snapshotOnly() && !link.terms().level().includes(level))
                .map(ReplicaLink::name).findFirst();
    }

    /** The name of a replica that cannot hold this much uncompressed data. */
    public Optional<String> tooSmallFor(long plainBytes) {
        return replicas.links().stream().filter(link -> link.terms().expansionLimit() > 0 && link.terms().expansionLimit() < plainBytes)
                .map(ReplicaLink::name).findFirst();
    }
}

package io.granary.gossip;

/**
 * The settings of the cluster state machine.
 *
 * @param nodeTimeoutMs cluster-node-timeout
 * @param requireFullCoverage cluster-require-full-coverage
 * @param port the client port that others are told, {@code tlsPort} likewise (0: none), {@code busPort} the bus's
 * @param tlsCluster tls-cluster: the bus then announces the TLS port first
 * @param tlsReplication tls-replication: a replica reaches its primary at the TLS port
 * @param announceIp cluster-announce-ip, empty when others shall use the address that they see
 * @param hostname cluster-announce-hostname, {@code humanName} cluster-announce-human-nodename, {@code zone} availability-zone,
 *     {@code machine} machine-name; empty when none
 * @param replicas the settings about replicas
 * @param promised whether {@code cluster-promise} is on, which tells a node with an older directory that the cluster has a write quorum
 * @param witness {@code cluster-witness}
 */
public record GossipSettings(
        long nodeTimeoutMs,
        boolean requireFullCoverage,
        int port,
        int tlsPort,
        int busPort,
        boolean tlsCluster,
        boolean tlsReplication,
        String announceIp,
        String hostname,
        String humanName,
        String zone,
        String machine,
        ReplicaSettings replicas,
        ClientAddress clientAddress,
        boolean promised,
        boolean witness) {

    /** Elections may last for this time even if the node timeout is short, as in Redis. */
    private static final long ELECTION_LEAST_MS = 2000;

    /** How long an election lasts at most. After this time, a candidate without a majority has given up. */
    public long electionMs() {
        return Math.max(2 * nodeTimeoutMs, ELECTION_LEAST_MS);
    }
}

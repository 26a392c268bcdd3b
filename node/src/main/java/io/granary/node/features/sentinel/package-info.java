/**
 * Lets each node answer as a Sentinel, so that applications find the owner of a standalone server inside the cluster with their
 * Sentinel settings. {@link SentinelPort} accepts the clients, a {@link SentinelSession} runs the commands of each, {@link PortDirectory}
 * knows the addresses, {@link Announcements} finds the events, and {@link SentinelReplies} has Sentinel's formats. One thread of its own
 * does all this, so a long script does not delay the answers.
 *
 * <p>The package reports what the cluster has decided, and passes on an operator's wish for a failover ({@link Failovers}). It must never
 * watch a server or elect one, and it has no access to keys.
 */
package io.granary.node.features.sentinel;

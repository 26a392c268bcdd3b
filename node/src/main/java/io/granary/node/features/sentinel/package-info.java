/**
 * Lets each node answer as a Sentinel, so that applications find the owner of a standalone server inside the cluster with their
 * Sentinel settings. {@link SentinelPort} accepts the clients, a {@link SentinelSession} runs the commands of each, {@link Whereabouts}
 * knows the addresses, and {@link SentinelReplies} has Sentinel's formats. One thread of its own does all this, so a long script does not
 * delay the answers.
 *
 * <p>The package only reports what the cluster has decided. It must never watch a server or elect one, and it has no access to keys.
 */
package io.granary.node.features.sentinel;

package io.granary.gossip;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The links on which the driver sends a message that a client of this node has published.
 *
 * @param header this node's header for the message; null if no node needs it
 * @param links the links to nodes that need the header
 * @param shortLinks the links to nodes that read Valkey's short header, which does not describe the sender
 */
public record MessageRoute(@Nullable BusHeader header, List<Long> links, List<Long> shortLinks) {}

package io.granary.gossip;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The links on which the driver sends a message that a client of this node has published.
 *
 * @param header the facts about this node that are sent with the message; null if no node needs them
 * @param links to nodes that need the header
 * @param shortLinks to nodes that read Valkey's short header, which contains no facts about the sender
 */
public record MessageRoute(@Nullable BusHeader header, List<Long> links, List<Long> shortLinks) {}

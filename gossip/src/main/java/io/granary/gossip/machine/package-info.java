/**
 * The state machine as a whole: it dispatches each input to its components, and publishes the result.
 *
 * <p>The inputs are ticks, messages, link events and operator requests. The outputs are messages, connections and saves, and their order
 * matters: if a {@code Save} comes before a {@code Send}, {@code nodes.conf} is on disk before the message is sent.
 */
package io.granary.gossip.machine;

/**
 * Pub/sub: who is subscribed to what, and how a message gets from its publisher to its subscribers. A publisher only adds the
 * message to the queue of each event loop that has subscribers; the event loop writes it to them. So no client waits for the
 * socket of another one, and nothing here does I/O while a lock is held.
 *
 * <p>{@code node.pubsub} knows which client is subscribed to what. PUBLISH adds the message to the queue of each event loop
 * that has subscribers ({@code DeliveryQueue}) and answers. One task on the event loop writes all queued messages to the
 * subscribers, who share the bytes. One lock, held for a few stores, orders messages and subscriptions. So all clients see the
 * same order, and PUBLISH answers with exactly the number of deliveries. A subscriber that does not read is disconnected
 * ({@code client-output-buffer-limit pubsub}); no other client waits for it. Without a cluster, messages are entries of the
 * replication log.
 *
 * <p>In a cluster they go to the other nodes in Redis's own bus messages, with Valkey's short header if the peer reads it
 * ({@code BusMessages}). Frequent messages are sent together, every 2 ms ({@code RelayQueue}).
 * Heartbeats overtake messages that wait for a link ({@code LinkMessages}). Shard channels belong to
 * slots: a command for one is routed like a command for a key. When a slot changes its owner, the node tells the subscribers of
 * its channels and ends their subscriptions.
 *
 * <p>Keyspace events are messages that the node publishes itself ({@code KeyspaceNotifications}). With
 * {@code cluster-keyspace-events} they go to the other nodes, too ({@code EventForwarder}): each node tells in its heartbeats
 * which events its clients are subscribed to.
 */
package io.granary.node.pubsub;

package io.granary.node.pubsub;

import io.granary.node.client.BlockedClient;
import io.granary.node.client.BlockedCommand;
import io.granary.node.client.ClientSession;
import io.granary.node.client.ReplyMode;
import io.granary.resp.ReplyWriter;
import io.granary.resp.RequestEncoder;
import java.nio.charset.StandardCharsets;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * Lets PUBLISH wait for a subscriber that may be on its way to a standalone server inside a cluster.
 *
 * <p>BACKGROUND. Programs send SUBSCRIBE on a new connection, and PUBLISH on another one a millisecond later, without waiting for the first
 * reply. A single redis-server accepts the new connection in time. Here it may lead to another node, which passes it on, and on a busy
 * machine that takes some milliseconds.
 *
 * <p>BEHAVIOR. A message without a subscriber waits for the next subscriber of its channel, but only while new clients come through
 * other nodes, and only for a short time. Each wait in vain makes the next one shorter, so programs that publish to empty channels again
 * and again soon wait only now and then. Messages of scripts and transactions do not wait.
 */
final class ArrivingSubscribers {

    /** A new client needs 1 ms to reach the owner, but 400 ms on a machine with ten times the work that it can do. */
    private static final int WAIT_MS_MAX = 500;
    private static final int WAIT_MS_MIN = 50;

    /** New clients are expected for so long after the last one. */
    private static final int EXPECTED_MS = 10_000;

    /** A message that follows so soon to a channel where one has waited in vain does not wait. */
    private static final int AGAIN_MS = 5;

    /**
     * After so many waits in vain, one after the other, at most one message in a second waits: the programs publish without subscribers.
     */
    private static final int IN_VAIN_MAX = 10;
    private static final int REST_MS = 1000;

    private final PubSub pubsub;
    private final Set<Publication> waiting = ConcurrentHashMap.newKeySet();
    private long latestMs = Long.MIN_VALUE / 2;
    /** Where a message was the last to wait in vain. */
    private @Nullable ChannelName emptyChannel;
    private long waitedInVainMs;
    private int inVain;

    ArrivingSubscribers(PubSub pubsub) {
        this.pubsub = pubsub;
    }

    /** A new client has come through another node. */
    void clientCame(long nowMs) {
        latestMs = nowMs;
    }

    /**
     * Lets a message wait that has no receiver now. Returns false if no subscriber is expected.
     *
     * @param replicated whether the replicas get the message at once
     */
    boolean await(ClientSession publisher, Message message, boolean replicated, long nowMs) {
        // The message is published together with the reply, and this client gets none. So its waits would never count as vain either.
        if (publisher.replyMode() != ReplyMode.ON) {
            return false;
        }
        if (nowMs - latestMs > EXPECTED_MS || message.isShared() || (inVain >= IN_VAIN_MAX && nowMs - waitedInVainMs < REST_MS)) {
            return false;
        }
        if (message.channel().equals(emptyChannel) && nowMs - waitedInVainMs <= AGAIN_MS) {
            waitedInVainMs = nowMs;
            return false;
        }
        Publication publication = new Publication(publisher, message, replicated);
        waiting.add(publication);
        publication.client = publisher.suspension().block(Math.max(WAIT_MS_MIN, WAIT_MS_MAX >> inVain), publication);
        return true;
    }

    /** A client has subscribed to something. */
    void subscribed() {
        for (Publication publication : waiting) {
            BlockedClient client = publication.client;
            if (client != null && pubsub.isWanted(publication.message.kind(), publication.message.channel())) {
                inVain /= 2;
                client.answer(publication::publish);
            }
        }
    }

    /** A message that waits, and with it the client that has published it. */
    private final class Publication implements BlockedCommand {

        private final ClientSession publisher;
        private final Message message;
        private final boolean replicated;
        private @Nullable BlockedClient client;

        Publication(ClientSession publisher, Message message, boolean replicated) {
            this.publisher = publisher;
            this.message = message;
            this.replicated = replicated;
        }

        void publish(ReplyWriter reply) {
            reply.integer(pubsub.publish(message));
        }

        @Override
        public void timedOut(ReplyWriter reply) {
            inVain++;
            emptyChannel = message.channel();
            waitedInVainMs = publisher.registry().nowMs();
            publish(reply);
        }

        @Override
        public void ended() {
            waiting.remove(this);
        }

        @Override
        public byte @Nullable [] withdraw() {
            if (replicated) {
                // the next owner would send the message to the replicas again
                return null;
            }
            String word = message.kind() == TopicKind.SHARD_CHANNEL ? "SPUBLISH" : "PUBLISH";
            waiting.remove(this);
            return RequestEncoder.encode(word.getBytes(StandardCharsets.US_ASCII), message.channel().bytes(), message.copied());
        }
    }
}

package io.granary.node.cluster;

import io.granary.gossip.NodeId;
import io.granary.node.acl.Hmac;
import io.granary.node.config.BusSecrets;
import io.netty.buffer.ByteBuf;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.SecureRandom;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * One end of the four messages with which the ends of a link prove {@code cluster-bus-secret} and their passwords, before any frame of the
 * bus:
 *
 * <pre>
 * dialler                                              acceptor
 *    |-- hello: mark, node ID, challenge, "optional" --->|
 *    |&lt;-- hello ------------------------------------------|
 *    |-- a proof of each of its secrets ---------------->|
 *    |&lt;-- a proof of each of these that it has, too ------|
 * </pre>
 *
 * <p>A proof is the HMAC-SHA256 of both hellos, with a key from the secret and the role of the sender. So it is worthless on another link,
 * and in the other direction. The dialler proves first, so an unknown peer gets nothing for an offline attack on the secret. Both ends
 * reach the same result: the link counts if they have a secret in common, or if the secret is optional for both.
 *
 * <p>If both challenges begin with {@link #HAS_KEYS}, the proofs of the {@link BusKeys} follow those of the secrets. Release 0.7 takes
 * that mark for random bytes, so it completes the handshake without them. {@link BusGuard} decides what the proven keys are worth.
 *
 * <p>The frames after the handshake carry no proof. Only TLS protects them from a host through which the connection passes.
 */
final class BusHandshake {

    /** A frame of the bus begins with another byte. */
    private static final byte[] MARK = "GrS1".getBytes(StandardCharsets.US_ASCII);
    private static final byte[] HAS_KEYS = "Granary8".getBytes(StandardCharsets.US_ASCII);
    private static final int CHALLENGE_AT = MARK.length + NodeId.LENGTH;
    private static final int CHALLENGE_BYTES = 32;
    private static final int HELLO_BYTES = CHALLENGE_AT + CHALLENGE_BYTES + 1;
    /** A missing proof is filled with zeros. */
    private static final int SECRETS_BYTES = BusSecrets.WORDS_MAX * Hmac.BYTES;
    private static final int PROOFS_BYTES = SECRETS_BYTES + (BusKeys.MAX * Hmac.BYTES);

    sealed interface Result {}

    /**
     * @param secrets the secrets that both ends have proven; empty if the secret is optional for both
     * @param keys the keys that both ends have proven
     */
    record Admitted(NodeId peer, List<String> secrets, List<String> keys) implements Result {

        /** Never shows the secrets. */
        @Override
        public String toString() {
            return peer.hex();
        }
    }

    record Refused(String reason) implements Result {}

    private final boolean dialler;
    private final BusSecrets own;
    private final List<String> keys;
    private final Consumer<byte[]> out;
    private final byte[] hello;
    private final ByteBuffer peerHello = ByteBuffer.allocate(HELLO_BYTES);
    private final ByteBuffer peerProofs = ByteBuffer.allocate(PROOFS_BYTES);
    private @Nullable NodeId peer;

    /** Sends the hello of this end. An acceptor does so only when the first byte of a hello has arrived. */
    BusHandshake(boolean dialler, NodeId myself, BusSecrets own, List<String> keys, Consumer<byte[]> out) {
        this.dialler = dialler;
        this.own = own;
        // with a mandatory secret, they decide nothing
        this.keys = own.optional() ? keys : List.of();
        this.out = out;
        byte[] challenge = new byte[CHALLENGE_BYTES];
        new SecureRandom().nextBytes(challenge);
        System.arraycopy(HAS_KEYS, 0, challenge, 0, HAS_KEYS.length);
        hello = ByteBuffer.allocate(HELLO_BYTES).put(MARK).put(myself.hex().getBytes(StandardCharsets.US_ASCII)).put(challenge)
                .put((byte) (own.optional() ? 1 : 0)).array();
        out.accept(hello);
    }

    /** Whether the first bytes of a link are those of a handshake. */
    static boolean begins(ByteBuf first) {
        return first.getByte(first.readerIndex()) == MARK[0];
    }

    /** Reads no byte after the end of the handshake. Returns null if it needs more. */
    @Nullable Result read(ByteBuf in) {
        if (peer == null && fill(peerHello, in)) {
            String id = new String(peerHello.array(), MARK.length, NodeId.LENGTH, StandardCharsets.US_ASCII);
            if (!Arrays.equals(MARK, Arrays.copyOf(peerHello.array(), MARK.length)) || !NodeId.isValid(id)) {
                return new Refused("it has sent an invalid handshake");
            }
            peer = new NodeId(id);
            if (!Arrays.equals(HAS_KEYS, Arrays.copyOfRange(peerHello.array(), CHALLENGE_AT, CHALLENGE_AT + HAS_KEYS.length))) {
                peerProofs.limit(SECRETS_BYTES);
            }
            if (dialler) {
                prove(own.secrets(), keys);
            }
        }
        return fill(peerProofs, in) ? verify() : null;
    }

    /** Returns whether the message is complete. */
    private static boolean fill(ByteBuffer message, ByteBuf in) {
        while (message.hasRemaining() && in.isReadable()) {
            message.put(in.readByte());
        }
        return !message.hasRemaining();
    }

    private Result verify() {
        List<String> common = own.secrets().stream().filter(secret -> isProven(secret, 0, SECRETS_BYTES)).toList();
        List<String> commonKeys = keys.stream().filter(key -> isProven(key, SECRETS_BYTES, peerProofs.limit())).toList();
        if (!dialler) {
            prove(common, commonKeys);
        }
        boolean peerOptional = peerHello.get(HELLO_BYTES - 1) == 1;
        return !common.isEmpty() || (own.optional() && peerOptional) ? new Admitted(Objects.requireNonNull(peer), common, commonKeys)
                : new Refused(own.secrets().isEmpty() ? BusGuard.DEMANDED : peerOptional ? "it lacks the secret of this node"
                : "it has another secret");
    }

    private void prove(List<String> secrets, List<String> provenKeys) {
        ByteBuffer proofs = ByteBuffer.allocate(PROOFS_BYTES);
        secrets.forEach(secret -> proofs.put(proof(secret, dialler)));
        proofs.position(SECRETS_BYTES);
        provenKeys.forEach(key -> proofs.put(proof(key, dialler)));
        out.accept(Arrays.copyOf(proofs.array(), peerProofs.limit()));
    }

    private boolean isProven(String secret, int from, int to) {
        byte[] expected = proof(secret, !dialler);
        return IntStream.iterate(from, at -> at < to, at -> at + Hmac.BYTES)
                .anyMatch(at -> MessageDigest.isEqual(expected, Arrays.copyOfRange(peerProofs.array(), at, at + Hmac.BYTES)));
    }

    /** The secret may also be a password, so the key is derived: HMAC would replace a long one by the hash that the ACL shows. */
    private byte[] proof(String secret, boolean ofDialler) {
        byte[] key = Hmac.derivedKey(secret, ofDialler ? "granary-bus dialler" : "granary-bus acceptor");
        return dialler ? Hmac.of(key, hello, peerHello.array()) : Hmac.of(key, peerHello.array(), hello);
    }
}

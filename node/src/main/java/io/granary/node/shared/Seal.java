package io.granary.node.shared;

import io.granary.gossip.NodeId;
import io.granary.node.acl.Hmac;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import java.security.SecureRandom;
import java.util.Arrays;
import java.util.HexFormat;
import javax.crypto.Cipher;
import javax.crypto.spec.IvParameterSpec;
import javax.crypto.spec.SecretKeySpec;
import org.jspecify.annotations.Nullable;

/**
 * Encrypts a message between two nodes, and proves that its sender knows a password. The password itself is never sent. Only a node that
 * knows the same password can open the message, or seal another one.
 *
 * <p>A sealed message consists of a random salt, the proof, and the encrypted content. The proof is an HMAC of the encrypted content. Its
 * key and that of the encryption come from the password, the purpose of the message, and the salt. The purpose names the target, so a
 * request is worth nothing at another node. The purpose of a reply also names its request, so an old reply is worth nothing.
 */
final class Seal {

    private static final int SALT_BYTES = 16;
    private static final int PROOF_BYTES = 32;
    private static final int HEAD_BYTES = SALT_BYTES + PROOF_BYTES;
    private static final int BLOCK_BYTES = 16;

    private final byte[] secret;
    private final byte[] purpose;

    private Seal(byte[] secret, String purpose) {
        this.secret = secret;
        this.purpose = purpose.getBytes(StandardCharsets.US_ASCII);
    }

    /**
     * The seal of a request.
     *
     * @param secret see {@link ClusterKeys.Key#secret}
     */
    static Seal ofRequest(byte[] secret, NodeId target) {
        return new Seal(secret, "granary-shared request to " + target.hex());
    }

    /**
     * The seal of a reply.
     *
     * @param request the sealed request
     */
    static Seal ofReply(byte[] secret, NodeId target, byte[] request) {
        return new Seal(secret, "granary-shared reply of " + target.hex() + " to " + HexFormat.of().formatHex(request, 0, HEAD_BYTES));
    }

    byte[] close(byte[] content) {
        byte[] sealed = new byte[HEAD_BYTES + content.length];
        byte[] salt = new byte[SALT_BYTES];
        new SecureRandom().nextBytes(salt);
        byte[] key = key(salt);
        byte[] hidden = encrypted(key, content);
        System.arraycopy(salt, 0, sealed, 0, SALT_BYTES);
        System.arraycopy(proof(key, hidden), 0, sealed, SALT_BYTES, PROOF_BYTES);
        System.arraycopy(hidden, 0, sealed, HEAD_BYTES, hidden.length);
        return sealed;
    }

    /** The content of a message; null if its sender does not know the password, or has sealed it for another purpose. */
    byte @Nullable [] open(byte[] sealed) {
        if (sealed.length < HEAD_BYTES) {
            return null;
        }
        byte[] key = key(Arrays.copyOf(sealed, SALT_BYTES));
        byte[] hidden = Arrays.copyOfRange(sealed, HEAD_BYTES, sealed.length);
        boolean proven = MessageDigest.isEqual(proof(key, hidden), Arrays.copyOfRange(sealed, SALT_BYTES, HEAD_BYTES));
        return proven ? encrypted(key, hidden) : null;
    }

    /** The key of one message. */
    private byte[] key(byte[] salt) {
        return Hmac.of(secret, purpose, salt);
    }

    private static byte[] proof(byte[] key, byte[] hidden) {
        return Hmac.of(Hmac.of(key, "prove".getBytes(StandardCharsets.US_ASCII)), hidden);
    }

    /** Encrypts or decrypts. The counter may begin at 0, because each message has another key. */
    private static byte[] encrypted(byte[] key, byte[] content) {
        try {
            Cipher cipher = Cipher.getInstance("AES/CTR/NoPadding");
            byte[] secret = Hmac.of(key, "encrypt".getBytes(StandardCharsets.US_ASCII));
            cipher.init(Cipher.ENCRYPT_MODE, new SecretKeySpec(secret, "AES"), new IvParameterSpec(new byte[BLOCK_BYTES]));
            return cipher.doFinal(content);
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("every Java platform has AES", e);
        }
    }
}

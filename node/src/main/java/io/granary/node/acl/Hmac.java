package io.granary.node.acl;

import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import javax.crypto.KDF;
import javax.crypto.Mac;
import javax.crypto.spec.HKDFParameterSpec;
import javax.crypto.spec.SecretKeySpec;

/** HMAC-SHA256 (RFC 2104) and its keys, with which nodes prove secrets to each other. */
public final class Hmac {

    /** The length of a result, and of a derived key. */
    public static final int BYTES = 32;

    private static final String ALGORITHM = "HmacSHA256";

    private Hmac() {}

    public static byte[] of(byte[] key, byte[]... parts) {
        try {
            Mac mac = Mac.getInstance(ALGORITHM);
            mac.init(new SecretKeySpec(key, ALGORITHM));
            for (byte[] part : parts) {
                mac.update(part);
            }
            return mac.doFinal();
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("every Java platform has HMAC with SHA-256", e);
        }
    }

    /**
     * Derives a key with HKDF (RFC 5869). The SHA-256 of the secret does not yield this key. With PBKDF2 it would, for a secret of more
     * than 64 bytes.
     *
     * @param secret not empty; each character stands for a byte
     */
    public static byte[] derivedKey(String secret, String purpose) {
        try {
            return KDF.getInstance("HKDF-SHA256").deriveData(HKDFParameterSpec.ofExtract()
                    .addIKM(secret.getBytes(StandardCharsets.ISO_8859_1)).thenExpand(purpose.getBytes(StandardCharsets.ISO_8859_1), BYTES));
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("the JDK has HKDF with SHA-256", e);
        }
    }
}

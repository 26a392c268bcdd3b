package io.granary.node.acl;

import io.granary.node.system.Digest;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.util.List;
import java.util.regex.Pattern;

/** Hashes passwords. The node keeps only their SHA-256 in lower-case hexadecimal digits. */
public final class PasswordHash {

    private static final Pattern VALID = Pattern.compile("[0-9a-f]{64}");

    private PasswordHash() {}

    static boolean isValid(String hash) {
        return VALID.matcher(hash).matches();
    }

    public static String of(String password) {
        return of(password.getBytes(StandardCharsets.ISO_8859_1));
    }

    static String of(byte[] password) {
        return Digest.SHA_256.hex(password);
    }

    /** Whether a password matches one of these hashes. The time of the comparison reveals nothing about the hashes. */
    static boolean isAmong(List<String> hashes, byte[] password) {
        byte[] given = of(password).getBytes(StandardCharsets.US_ASCII);
        boolean found = false;
        for (String hash : hashes) {
            found |= MessageDigest.isEqual(hash.getBytes(StandardCharsets.US_ASCII), given);
        }
        return found;
    }
}

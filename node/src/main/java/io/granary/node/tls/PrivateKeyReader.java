package io.granary.node.tls;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.InvalidKeyException;
import java.security.KeyFactory;
import java.security.MessageDigest;
import java.security.PrivateKey;
import java.security.spec.InvalidKeySpecException;
import java.security.spec.PKCS8EncodedKeySpec;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import javax.crypto.Cipher;
import javax.crypto.EncryptedPrivateKeyInfo;
import javax.crypto.SecretKeyFactory;
import javax.crypto.spec.IvParameterSpec;
import javax.crypto.spec.PBEKeySpec;
import javax.crypto.spec.SecretKeySpec;

/**
 * Reads private keys in all formats that OpenSSL writes, encrypted or not: PKCS#8 ({@code PRIVATE KEY}), PKCS#1
 * ({@code RSA PRIVATE KEY}) and SEC 1 ({@code EC PRIVATE KEY}). Java itself reads only PKCS#8.
 */
final class PrivateKeyReader {

    private static final List<String> ALGORITHMS = List.of("RSA", "EC", "EdDSA", "RSASSA-PSS");

    private static final byte[] VERSION_0 = {Der.INTEGER, 1, 0};
    /** rsaEncryption, 1.2.840.113549.1.1.1, without parameters. */
    private static final byte[] RSA = HexFormat.of().parseHex("300d06092a864886f70d0101010500");
    /** id-ecPublicKey, 1.2.840.10045.2.1. */
    private static final byte[] EC = HexFormat.of().parseHex("06072a8648ce3d0201");
    /** The tag of the element that names the curve in a SEC 1 key. */
    private static final int CURVE = 0xA0;

    private PrivateKeyReader() {}

    /** The first private key among the blocks of a file; {@code password} may be empty. */
    static PrivateKey read(List<PemBlock> blocks, String password) throws IOException, GeneralSecurityException {
        PemBlock block = blocks.stream().filter(PemBlock::isPrivateKey).findFirst()
                .orElseThrow(() -> new IOException("there is no private key in it"));
        if (block.label().equals("ENCRYPTED PRIVATE KEY")) {
            return ofPkcs8(decrypt(block.content(), password));
        }
        byte[] content = block.headers().containsKey("DEK-Info") ? decryptOldForm(block, password) : block.content();
        return switch (block.label()) {
            case "PRIVATE KEY" -> ofPkcs8(content);
            case "RSA PRIVATE KEY" -> ofPkcs8(pkcs8(RSA, content));
            case "EC PRIVATE KEY" -> ofPkcs8(pkcs8(Der.element(Der.SEQUENCE, EC, curve(content)), content));
            default -> throw new IOException("a key of the kind " + block.label() + " is not supported");
        };
    }

    private static byte[] pkcs8(byte[] algorithm, byte[] key) {
        return Der.element(Der.SEQUENCE, VERSION_0, algorithm, Der.element(Der.OCTET_STRING, key));
    }

    private static byte[] curve(byte[] key) throws InvalidKeyException {
        Der fields = new Der(new Der(key).next(Der.SEQUENCE));
        fields.next(Der.INTEGER);
        fields.next(Der.OCTET_STRING);
        if (!fields.hasMore() || fields.tag() != CURVE) {
            throw new InvalidKeyException("the key does not name its curve");
        }
        return fields.next(CURVE);
    }

    private static PrivateKey ofPkcs8(byte[] content) throws GeneralSecurityException {
        for (String algorithm : ALGORITHMS) {
            try {
                return KeyFactory.getInstance(algorithm).generatePrivate(new PKCS8EncodedKeySpec(content));
            } catch (InvalidKeySpecException _) {
                // The key has another algorithm.
            }
        }
        throw new InvalidKeyException("the key is damaged, or of an unknown algorithm");
    }

    private static byte[] decrypt(byte[] content, String password) throws IOException, GeneralSecurityException {
        requirePassword(password);
        EncryptedPrivateKeyInfo encrypted = new EncryptedPrivateKeyInfo(content);
        // In PKCS#5 version 2 the parameters contain the name of the scheme.
        String named = encrypted.getAlgName();
        String scheme = named.startsWith("PBEWith") ? named : String.valueOf(encrypted.getAlgParameters());
        PBEKeySpec secret = new PBEKeySpec(password.toCharArray());
        try {
            Cipher cipher = Cipher.getInstance(scheme);
            cipher.init(Cipher.DECRYPT_MODE, SecretKeyFactory.getInstance(scheme).generateSecret(secret),
                    encrypted.getAlgParameters());
            return encrypted.getKeySpec(cipher).getEncoded();
        } catch (InvalidKeySpecException _) {
            throw wrongPassword();
        } finally {
            secret.clearPassword();
        }
    }

    /** {@code Proc-Type: 4,ENCRYPTED} and {@code DEK-Info: AES-256-CBC,<IV>}: the form of OpenSSL before version 3. */
    private static byte[] decryptOldForm(PemBlock block, String password) throws IOException, GeneralSecurityException {
        requirePassword(password);
        String[] info = block.headers().getOrDefault("DEK-Info", "").split(",");
        int keyBytes = switch (info[0]) {
            case "AES-128-CBC" -> 16;
            case "AES-192-CBC", "DES-EDE3-CBC" -> 24;
            case "AES-256-CBC" -> 32;
            default -> throw new IOException("the key is encrypted with " + info[0] + ", which is not supported");
        };
        if (info.length != 2 || !info[1].matches("([0-9A-Fa-f]{2}){8,16}")) {
            throw new InvalidKeyException("the key is damaged");
        }
        byte[] vector = HexFormat.of().parseHex(info[1]);
        boolean aes = info[0].startsWith("AES");
        Cipher cipher = Cipher.getInstance(aes ? "AES/CBC/PKCS5Padding" : "DESede/CBC/PKCS5Padding");
        byte[] key = derived(password.getBytes(StandardCharsets.UTF_8), Arrays.copyOf(vector, 8), keyBytes);
        cipher.init(Cipher.DECRYPT_MODE, new SecretKeySpec(key, aes ? "AES" : "DESede"), new IvParameterSpec(vector));
        try {
            byte[] content = cipher.doFinal(block.content());
            // the padding alone lets one wrong password of 256 pass
            Der elements = new Der(content);
            elements.next(Der.SEQUENCE);
            if (elements.hasMore()) {
                throw wrongPassword();
            }
            return content;
        } catch (GeneralSecurityException _) {
            throw wrongPassword();
        }
    }

    /** OpenSSL's EVP_BytesToKey with one round of MD5. */
    private static byte[] derived(byte[] password, byte[] salt, int length) throws GeneralSecurityException {
        MessageDigest md5 = MessageDigest.getInstance("MD5");
        byte[] key = new byte[length];
        byte[] last = {};
        for (int filled = 0; filled < length; filled += last.length) {
            md5.update(last);
            md5.update(password);
            last = md5.digest(salt);
            System.arraycopy(last, 0, key, filled, Math.min(last.length, length - filled));
        }
        return key;
    }

    private static void requirePassword(String password) throws InvalidKeyException {
        if (password.isEmpty()) {
            throw new InvalidKeyException("the key is encrypted, and there is no password for it");
        }
    }

    private static InvalidKeyException wrongPassword() {
        return new InvalidKeyException("the password of the key is wrong");
    }
}

package io.granary.node.tls;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * A cipher suite of TLS 1.2 with its two names: OpenSSL's, which people write into {@code tls-ciphers}, and the official one, which
 * Java wants.
 *
 * @param words the words of OpenSSL's cipher lists that the suite belongs to, its own name among them
 * @param bits of the cipher's key
 */
record CipherSuite(String officialName, Set<String> words, int bits) {

    /** All that Java has, in OpenSSL's order of preference. */
    static final List<CipherSuite> ALL = List.of(
            of("ECDHE-ECDSA-AES256-GCM-SHA384"), of("ECDHE-RSA-AES256-GCM-SHA384"), of("DHE-RSA-AES256-GCM-SHA384"),
            of("ECDHE-ECDSA-CHACHA20-POLY1305"), of("ECDHE-RSA-CHACHA20-POLY1305"), of("DHE-RSA-CHACHA20-POLY1305"),
            of("ECDHE-ECDSA-AES128-GCM-SHA256"), of("ECDHE-RSA-AES128-GCM-SHA256"), of("DHE-RSA-AES128-GCM-SHA256"),
            of("ECDHE-ECDSA-AES256-SHA384"), of("ECDHE-RSA-AES256-SHA384"), of("DHE-RSA-AES256-SHA256"),
            of("ECDHE-ECDSA-AES128-SHA256"), of("ECDHE-RSA-AES128-SHA256"), of("DHE-RSA-AES128-SHA256"),
            of("ECDHE-ECDSA-AES256-SHA"), of("ECDHE-RSA-AES256-SHA"), of("DHE-RSA-AES256-SHA"),
            of("ECDHE-ECDSA-AES128-SHA"), of("ECDHE-RSA-AES128-SHA"), of("DHE-RSA-AES128-SHA"),
            ofRsa("AES256-GCM-SHA384"), ofRsa("AES128-GCM-SHA256"), ofRsa("AES256-SHA256"), ofRsa("AES128-SHA256"),
            ofRsa("AES256-SHA"), ofRsa("AES128-SHA"));

    private static CipherSuite of(String name) {
        String[] parts = name.split("-", 3);
        String exchange = parts[0];
        String older = exchange.equals("ECDHE") ? "EECDH" : "EDH";
        List<String> words = new ArrayList<>(List.of(exchange, older, "k" + exchange, "k" + older, "a" + parts[1]));
        if (parts[1].equals("ECDSA")) {
            words.add("ECDSA");
        }
        return of(name, "TLS_" + exchange + "_" + parts[1], parts[2], words);
    }

    /**
     * A suite in which the certificate's key decrypts the session key. It has no forward secrecy, and Java disables it by
     * default.
     */
    private static CipherSuite ofRsa(String name) {
        return of(name, "TLS_RSA", name, List.of("RSA", "kRSA", "aRSA"));
    }

    private static CipherSuite of(String name, String officialBeginning, String cipherAndHash, List<String> exchange) {
        String[] parts = cipherAndHash.split("-", 2);
        String cipher = parts[0];
        boolean chacha = cipher.equals("CHACHA20");
        boolean counter = parts[1].startsWith("GCM-");
        String hash = chacha ? "SHA256" : parts[1].replace("GCM-", "");
        String official = officialBeginning + "_WITH_"
                + (chacha ? "CHACHA20_POLY1305" : cipher.replace("AES", "AES_") + (counter ? "_GCM" : "_CBC")) + "_" + hash;

        Set<String> words = new HashSet<>(exchange);
        words.addAll(List.of("ALL", "HIGH", name, official, cipher, hash.equals("SHA") ? "SSLv3" : "TLSv1.2"));
        if (!chacha) {
            words.add("AES");
            words.addAll(counter ? List.of("AESGCM") : hash.equals("SHA") ? List.of("SHA", "SHA1") : List.of(hash));
        }
        return new CipherSuite(official, Set.copyOf(words), cipher.equals("AES128") ? 128 : 256);
    }
}

package io.granary.node.config;

import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The value of {@code cluster-bus-secret}: what the other end of a link has to prove. The directive has two words while a running cluster
 * goes from one to the other.
 *
 * @param secrets a peer has to prove one of them; each character stands for a byte
 * @param optional whether a peer may also prove nothing
 */
public record BusSecrets(List<String> secrets, boolean optional) {

    public static final String DIRECTIVE = "cluster-bus-secret";
    public static final int WORDS_MAX = 2;

    static final String PROTECTED_MODE = "cluster-bus-port-protected-mode";

    private static final String NONE = "none";
    /** A host that sees a proof can try secrets on it. */
    private static final int SECRET_BYTES_MIN = 16;

    public static BusSecrets of(Configuration configuration) {
        List<String> words = words(configuration.text(DIRECTIVE).raw());
        return new BusSecrets(words.stream().filter(word -> !word.equalsIgnoreCase(NONE)).toList(),
                words.isEmpty() || words.stream().anyMatch(NONE::equalsIgnoreCase));
    }

    private static List<String> words(String value) {
        return Arrays.stream(value.split("\\s+")).filter(word -> !word.isEmpty()).toList();
    }

    /** Whether the node has a bus that each host can use. */
    public static boolean isBusOpen(Configuration configuration) {
        return configuration.flag("cluster-enabled").value() && !configuration.flag("tls-cluster").value() && of(configuration).optional;
    }

    /**
     * Why the directives about the protection of the bus are refused; null if they are not. The syntax does not check the secrets, because
     * the error for a wrong line of a file quotes the line.
     *
     * @param changed the directives of a CONFIG SET; empty at the start
     */
    static @Nullable String objection(Configuration configuration, List<String> changed) {
        if (words(configuration.text(DIRECTIVE).raw()).size() > WORDS_MAX
                || of(configuration).secrets.stream().anyMatch(secret -> secret.length() < SECRET_BYTES_MIN)) {
            return DIRECTIVE + " takes one or two words. Each is a secret of at least " + SECRET_BYTES_MIN + " characters, or " + NONE;
        }
        if (!configuration.flag(PROTECTED_MODE).value() || !isBusOpen(configuration)) {
            return null;
        }
        String reason = changed.contains(PROTECTED_MODE) ? "can't enable " + PROTECTED_MODE + " while tls-cluster is disabled"
                : changed.contains("tls-cluster") ? "can't disable tls-cluster while " + PROTECTED_MODE + " is enabled"
                : PROTECTED_MODE + " is enabled but tls-cluster is disabled";
        return reason + ", and the bus demands no " + DIRECTIVE + ". Protect the bus with one of them, or set '" + PROTECTED_MODE + " no'";
    }

    /** Never shows the secrets. */
    @Override
    public String toString() {
        return DIRECTIVE;
    }

    /** The words may be one argument, or several. */
    static final class Syntax implements ValueSyntax {

        @Override
        public String parse(List<String> words, String current) {
            return String.join(" ", BusSecrets.words(String.join(" ", words)));
        }

        @Override
        public boolean takesManyWords() {
            return true;
        }

        /** Quotes inside the value are part of the secret, as with CONFIG SET. */
        @Override
        public List<String> wordsInFile(String value) {
            return BusSecrets.words(value);
        }

        @Override
        public List<RewriteLine> rewrite(Directive directive, String value) {
            return FreeText.OPTIONAL.rewrite(directive, value);
        }

        @Override
        public String shape() {
            return "one or two words: secrets of at least " + SECRET_BYTES_MIN + " characters, or " + NONE;
        }
    }
}

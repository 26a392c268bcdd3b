package io.granary.node.tls;

import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;

/** Translates {@code tls-groups}, which has the syntax and the names of OpenSSL. */
final class NamedGroups {

    private static final Map<String, String> ALIASES =
            Map.of("p-256", "secp256r1", "prime256v1", "secp256r1", "p-384", "secp384r1", "p-521", "secp521r1");
    /** Java silently skips a name that it does not know. */
    private static final Set<String> SUPPORTED = Set.of(
            "x25519", "x448", "secp256r1", "secp384r1", "secp521r1", "ffdhe2048", "ffdhe3072", "ffdhe4096", "ffdhe6144", "ffdhe8192");

    private NamedGroups() {}

    /** The groups as Java names them; empty for its default. */
    static List<String> parse(String list) throws TlsFailure {
        if (list.isEmpty()) {
            return List.of();
        }
        Set<String> groups = new LinkedHashSet<>();
        for (String word : list.split("[:/]", -1)) {
            // "?" marks a group as optional, and "*" asks for a key share
            String name = word.replaceFirst("^[?*]+", "").toLowerCase(Locale.ROOT);
            String group = ALIASES.getOrDefault(name, name);
            if (SUPPORTED.contains(group)) {
                groups.add(group);
            } else if (!word.contains("?")) {
                throw new TlsFailure("Failed to configure TLS groups: '" + word + "' is not supported");
            }
        }
        if (groups.isEmpty()) {
            throw new TlsFailure("Failed to configure TLS groups: none of '" + list + "' is supported");
        }
        return List.copyOf(groups);
    }
}

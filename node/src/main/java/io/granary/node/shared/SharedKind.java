package io.granary.node.shared;

import io.granary.node.acl.AclName;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/** The kinds of entries that this version applies. */
enum SharedKind {
    USER("user", "users"),
    ROLE("role", "users"),
    LIBRARY("library", "functions"),
    SETTING("setting", "settings"),
    /** Which server the cluster follows. All nodes have to agree on it, so no setting turns it off alone. */
    FOLLOWING("following", SharedKind.ALWAYS),
    PROMISE("promise", SharedKind.ALWAYS),
    /** See {@link TravellingState#firstEpoch}. */
    VERSIONS("versions", SharedKind.ALWAYS),
    INDEX("index", SharedKind.ALWAYS),
    ALIAS("alias", SharedKind.ALWAYS),
    SYNONYMS("synonyms", SharedKind.ALWAYS),
    DICTIONARY("dictionary", SharedKind.ALWAYS);

    /** Stands for the directive if the nodes share a kind in any case. */
    private static final String ALWAYS = "";

    private final String word;
    private final String directive;

    SharedKind(String word, String directive) {
        this.word = word;
        this.directive = directive;
    }

    /** The kind with a name in a document; null for one of a later version. */
    static @Nullable SharedKind of(String word) {
        return Arrays.stream(values()).filter(kind -> kind.word.equals(word)).findFirst().orElse(null);
    }

    static SharedKind of(AclName name) {
        return name.isRole() ? ROLE : USER;
    }

    /** The name in a document. */
    String word() {
        return word;
    }

    /** The name in {@code cluster-shared}. */
    String directive() {
        return directive;
    }

    /** Whether the nodes share this kind, whatever {@code cluster-shared} says. */
    boolean isAlwaysShared() {
        return directive.equals(ALWAYS);
    }
}

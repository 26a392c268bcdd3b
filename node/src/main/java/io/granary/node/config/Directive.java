package io.granary.node.config;

import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * One row of the table of directives.
 *
 * @param alias   an older name that stays valid, or null
 * @param initial the value of a node that is told nothing
 * @param traits  a set of the constants below
 * @param summary one line for the reference
 */
public record Directive(String name, @Nullable String alias, ValueSyntax syntax, String initial, int traits, String summary) {
    /** CONFIG SET refuses it. */
    private static final int FIXED = 1;
    /** CONFIG SET refuses it unless enable-protected-configs allows. */
    private static final int GUARDED = 2;
    /** CONFIG GET shows it only when asked by its full name. */
    private static final int HIDDEN = 4;
    /** A part of this node uses the directive. Without this trait the value is accepted and shown, but has no effect. */
    private static final int EFFECTIVE = 16;
    /** CONFIG SET calls the listeners even if the value stays the same, because the content of a file may have changed. */
    private static final int RELOADED = 32;
    /** CONFIG SET refuses the directive while the node loads data, even if it serves its old data meanwhile. */
    private static final int KEPT_WHILE_LOADING = 64;

    /**
     * The directive describes one node, its machine or its place in the network: ports, addresses, folders, files, memory, its role.
     * Nodes that share their settings do not share it.
     */
    private static final int OF_NODE = 128;

    /** A tool sets the value to note something. CONFIG REWRITE leaves it out, because it is no wish of the operator. */
    private static final int NOTE = 256;

    /** The default value has another effect if the operator has set it. So setting it is a change, which CONFIG REWRITE saves. */
    private static final int SOFT_DEFAULT = 512;

    private static final Set<String> SECRET = Set.of(
            "requirepass", "masterauth", "primaryauth", "masteruser", "primaryuser", "tls-key-file-pass", "tls-client-key-file-pass",
            "tls-alt-key-file-pass", "sentinel-requirepass", "cluster-bus-secret", "previous-password");

    /** Whether the value of the directive with this name, in any case, must not appear in logs. */
    public static boolean isSecret(String name) {
        return SECRET.contains(Latin1.lower(name));
    }

    /** Whether the directive with this name, in any case, has a password or another secret. The name of a user is none. */
    public static boolean isPassword(String name) {
        return isSecret(name) && !Latin1.lower(name).endsWith("user");
    }

    static Directive of(String name, ValueSyntax syntax, String initial, String summary) {
        return new Directive(name, null, syntax, initial, 0, summary);
    }

    static Directive flag(String name, boolean initial, String summary) {
        return of(name, YesNo.SYNTAX, initial ? "yes" : "no", summary);
    }

    static Directive number(String name, long least, long most, long initial, String summary) {
        return of(name, WholeNumber.between(least, most), Long.toString(initial), summary);
    }

    static Directive port(String name, int initial, String summary) {
        return number(name, 0, 65535, initial, summary);
    }

    /** A size in bytes. */
    static Directive size(String name, long least, long most, long initial, String summary) {
        return of(name, WholeNumber.bytes(least, most), Long.toString(initial), summary);
    }

    static Directive choice(String name, String initial, String summary, String... words) {
        return of(name, new OneOf(words), initial, summary);
    }

    /** A text whose empty value is a value like others. */
    static Directive text(String name, String initial, String summary) {
        return of(name, FreeText.ANY, initial, summary);
    }

    /** A text that is not set while it is empty. */
    static Directive optionalText(String name, String summary) {
        return of(name, FreeText.OPTIONAL, "", summary);
    }

    /** The path of a file or folder, which is not set while it is empty. */
    static Directive path(String name, String summary) {
        return of(name, FreeText.optional(TextRule.PATH), "", summary);
    }

    Directive alias(String older) {
        return new Directive(name, older, syntax, initial, traits, summary);
    }

    Directive fixed() {
        return with(FIXED);
    }

    Directive guarded() {
        return with(GUARDED);
    }

    Directive hidden() {
        return with(HIDDEN);
    }

    Directive effective() {
        return with(EFFECTIVE);
    }

    Directive softDefault() {
        return with(SOFT_DEFAULT);
    }

    Directive reloaded() {
        return with(RELOADED);
    }

    Directive keptWhileLoading() {
        return with(KEPT_WHILE_LOADING);
    }

    Directive ofNode() {
        return with(OF_NODE);
    }

    Directive note() {
        return with(NOTE);
    }

    private Directive with(int trait) {
        return new Directive(name, alias, syntax, initial, traits | trait, summary);
    }

    public boolean isFixed() {
        return (traits & FIXED) != 0;
    }

    public boolean isGuarded() {
        return (traits & GUARDED) != 0;
    }

    public boolean isHidden() {
        return (traits & HIDDEN) != 0;
    }

    public boolean isEffective() {
        return (traits & EFFECTIVE) != 0;
    }

    public boolean isOfNode() {
        return (traits & OF_NODE) != 0;
    }

    public boolean isNote() {
        return (traits & NOTE) != 0;
    }

    boolean isKeptWhileLoading() {
        return (traits & KEPT_WHILE_LOADING) != 0;
    }

    boolean hasSoftDefault() {
        return (traits & SOFT_DEFAULT) != 0;
    }

    boolean isReloaded() {
        return (traits & RELOADED) != 0;
    }
}

package io.granary.node.acl;

import io.granary.node.acl.BadRuleException.Problem;
import io.granary.node.config.ConfigLine;
import io.granary.node.config.Latin1;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Applies rules, one by one, to those that a user or a role has. */
final class UserRulesBuilder {

    private final KnownCommands commands;
    private final boolean allChannels;
    /** Finds the roles that rules name. Null while the rules are those of a role, which has only selectors. */
    private final @Nullable Function<String, @Nullable Role> knownRoles;
    private List<Role> roles = List.of();
    private boolean enabled;
    private boolean nopass;
    private boolean checksPayloads = true;
    private final Set<String> passwords = new LinkedHashSet<>();
    private SelectorRules root;
    private final List<Selector> others = new ArrayList<>();

    private UserRulesBuilder(KnownCommands commands, boolean allChannels, @Nullable Function<String, @Nullable Role> knownRoles) {
        this.commands = commands;
        this.allChannels = allChannels;
        this.knownRoles = knownRoles;
        root = new SelectorRules(commands, allChannels);
    }

    /**
     * Begins with the rules of a new user, who may do nothing.
     *
     * @param allChannels whether a new selector allows all channels: {@code acl-pubsub-default}
     * @param roles returns null for a role that does not exist
     */
    static UserRulesBuilder ofUser(KnownCommands commands, boolean allChannels, Function<String, @Nullable Role> roles) {
        return new UserRulesBuilder(commands, allChannels, roles);
    }

    /** Begins with the rules of a new role, which allows nothing. */
    static UserRulesBuilder ofRole(KnownCommands commands, boolean allChannels) {
        return new UserRulesBuilder(commands, allChannels, null);
    }

    /** Begins with these rules instead. */
    UserRulesBuilder from(UserRules rules) {
        enabled = rules.enabled();
        nopass = rules.nopass();
        checksPayloads = rules.checksPayloads();
        passwords.addAll(rules.passwords());
        roles = rules.roles();
        return from(rules.ownSelectors());
    }

    /** Begins with these selectors instead. */
    UserRulesBuilder from(List<Selector> selectors) {
        root = new SelectorRules(commands, selectors.getFirst());
        others.addAll(selectors.subList(1, selectors.size()));
        return this;
    }

    UserRules rules() {
        return new UserRules(enabled, nopass, checksPayloads, List.copyOf(passwords), selectors(), roles);
    }

    Role role(String name) {
        return new Role(name, selectors());
    }

    private List<Selector> selectors() {
        return Stream.concat(Stream.of(root.selector()), others.stream()).toList();
    }

    /** Applies the arguments of a command or the words of a line. */
    UserRulesBuilder applyAll(List<String> arguments) throws BadRuleException {
        for (String rule : joinSelectors(arguments)) {
            try {
                apply(rule);
            } catch (BadRuleException refusal) {
                throw new BadRuleException(refusal.problem(), rule);
            }
        }
        return this;
    }

    /**
     * Joins the parts of selectors that are spread over several arguments.
     *
     * @throws BadRuleException if a selector has no closing parenthesis
     */
    static List<String> joinSelectors(List<String> arguments) throws BadRuleException {
        List<String> joined = new ArrayList<>(arguments.size());
        @Nullable StringBuilder selector = null;
        String begin = "";
        for (String argument : arguments) {
            if (selector == null && argument.startsWith("(") && !argument.endsWith(")")) {
                selector = new StringBuilder(argument);
                begin = argument;
            } else if (selector == null) {
                joined.add(argument);
            } else {
                selector.append(' ').append(argument);
                if (argument.endsWith(")")) {
                    joined.add(selector.toString());
                    selector = null;
                }
            }
        }
        if (selector != null) {
            throw new BadRuleException(Problem.OPEN_SELECTOR, begin);
        }
        return joined;
    }

    /** Applies one rule; an empty one changes nothing. */
    void apply(String rule) throws BadRuleException {
        String lower = Latin1.lower(rule);
        if (lower.equals("clearselectors")) {
            others.clear();
        } else if (rule.startsWith("(")) {
            addSelector(rule);
        } else if (knownRoles != null) {
            applyToUser(rule, lower, knownRoles);
        } else if (!rule.isEmpty()) {
            root.apply(rule);
        }
    }

    private void applyToUser(String rule, String lower, Function<String, @Nullable Role> known) throws BadRuleException {
        if (lower.startsWith(UserRules.ROLE_RULE)) {
            roles = named(rule.substring(UserRules.ROLE_RULE.length()), known);
            return;
        }
        switch (lower) {
            case "" -> { }
            case "on" -> enabled = true;
            case "off" -> enabled = false;
            case "sanitize-payload" -> checksPayloads = true;
            case "skip-sanitize-payload" -> checksPayloads = false;
            case "nopass" -> resetPasswords(true);
            case "resetpass" -> resetPasswords(false);
            case "resetroles" -> roles = List.of();
            case "reset" -> reset();
            default -> applyOther(rule);
        }
    }

    private static List<Role> named(String list, Function<String, @Nullable Role> known) throws BadRuleException {
        List<Role> found = new ArrayList<>();
        for (String name : new LinkedHashSet<>(List.of(list.split(",", -1)))) {
            Role role = Role.nameError(name) == null ? known.apply(name) : null;
            if (role == null) {
                throw new BadRuleException(name.isEmpty() ? Problem.SYNTAX : Problem.UNKNOWN_ROLE);
            }
            found.add(role);
        }
        return found;
    }

    private void resetPasswords(boolean anyWorks) {
        nopass = anyWorks;
        passwords.clear();
    }

    private void reset() {
        resetPasswords(false);
        enabled = false;
        checksPayloads = true;
        roles = List.of();
        others.clear();
        root = new SelectorRules(commands, allChannels);
    }

    private void applyOther(String rule) throws BadRuleException {
        String value = rule.substring(1);
        switch (rule.charAt(0)) {
            case '>' -> addPassword(PasswordHash.of(value));
            case '#' -> addPassword(requireHash(value));
            case '<' -> removePassword(PasswordHash.of(value));
            case '!' -> removePassword(requireHash(value));
            default -> root.apply(rule);
        }
    }

    private static String requireHash(String hash) throws BadRuleException {
        if (!PasswordHash.isValid(hash)) {
            throw new BadRuleException(Problem.BAD_HASH);
        }
        return hash;
    }

    private void addPassword(String hash) {
        passwords.add(hash);
        nopass = false;
    }

    private void removePassword(String hash) throws BadRuleException {
        if (!passwords.remove(hash)) {
            throw new BadRuleException(Problem.UNKNOWN_PASSWORD);
        }
    }

    private void addSelector(String rule) throws BadRuleException {
        List<String> words = rule.endsWith(")") && rule.length() > 1 ? ConfigLine.words(rule.substring(1, rule.length() - 1)) : null;
        if (words == null) {
            throw new BadRuleException(Problem.SYNTAX);
        }
        SelectorRules selector = new SelectorRules(commands, allChannels);
        for (String word : words) {
            selector.apply(word);
        }
        others.add(selector.selector());
    }
}

package io.granary.node.acl;

import io.granary.node.config.ConfigLine;
import io.granary.node.config.Configuration;
import io.granary.node.config.TextSetting;
import io.granary.node.log.NodeLog;
import io.granary.node.process.StartFailure;
import io.granary.persistence.disk.FileDisk;
import io.granary.slots.command.CommandTable;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The users and roles of a node, and where they come from: {@code requirepass}, lines of the configuration, or a file. */
public final class AccessControl {

    private static final Pattern PLAIN_WORD = Pattern.compile("[!-~&&[^\"'\\\\]]+");

    private final Configuration configuration;
    private final NodeLog log;
    private final TextSetting password;
    private final Users users;
    private final @Nullable AclFile file;

    public AccessControl(Configuration configuration, Supplier<? extends CommandTable<?>> table, NodeLog log) {
        this.configuration = configuration;
        this.log = log;
        AclLog denials = new AclLog(configuration.number("acllog-max-len")::value);
        users = new Users(table, () -> configuration.choice("acl-pubsub-default").is("allchannels"), denials);
        password = configuration.text("requirepass");
        Path path = configuration.path("aclfile");
        file = path == null ? null : new AclFile(users, new FileDisk(), path, configuration.text("aclfile").raw(), password::raw);
        password.onChange(() -> users.requirePassword(password.raw()));
        TextSetting previous = configuration.text("previous-password");
        users.previousPassword(previous.raw());
        previous.onChange(() -> users.previousPassword(previous.raw()));
    }

    public Users users() {
        return users;
    }

    public AclLog denials() {
        return users.log();
    }

    /** Null without {@code aclfile}. */
    public @Nullable AclFile file() {
        return file;
    }

    /**
     * Creates the users that the configuration names. A line for the default user, there or in the ACL file, takes
     * precedence over {@code requirepass}.
     */
    public void start() throws StartFailure {
        users.requirePassword(password.raw());
        Map<String, List<String>> declared = configuration.users().rules();
        Map<String, List<String>> roles = configuration.users().roles();
        if (file != null && !(declared.isEmpty() && roles.isEmpty())) {
            throw new StartFailure("Configuring users in the configuration file and at the same time setting an ACL file path is"
                    + " invalid. Please define either an ACL file or declare users directly in the configuration file, but not"
                    + " both.");
        }
        for (Map.Entry<String, List<String>> role : roles.entrySet()) {
            declareRole(role.getKey(), role.getValue());
        }
        for (Map.Entry<String, List<String>> user : declared.entrySet()) {
            declare(user.getKey(), user.getValue());
        }
        users.notePasswords(declared.values().stream().flatMap(List::stream).toList());
        if (file == null) {
            configuration.origins().aclLines(Stream.concat(words(Role.KEYWORD, roles), words(User.KEYWORD, declared)).toList());
        } else {
            file.listen(configuration.origins()::aclLines);
        }
        String errors = file == null ? "" : file.load();
        if (!errors.isEmpty()) {
            throw new StartFailure("Aborting startup because of ACL errors: " + errors);
        }
        users.tellRulesWithoutEffect(log::warning);
        configuration.users().rewriteAs(this::lines);
    }

    private static Stream<List<String>> words(String keyword, Map<String, List<String>> rules) {
        return rules.entrySet().stream().map(line -> Stream.concat(Stream.of(keyword, line.getKey()), line.getValue().stream()).toList());
    }

    private void declareRole(String name, List<String> rules) throws StartFailure {
        String nameError = Role.nameError(name);
        if (nameError != null) {
            throw new StartFailure("Error in role declaration '" + name + "': " + nameError);
        }
        try {
            users.replaceRole(name, rules);
        } catch (BadRuleException refusal) {
            throw new StartFailure("Error in role declaration '" + name + "', rule '" + refusal.rule() + "': " + refusal.getMessage());
        }
    }

    private void declare(String name, List<String> rules) throws StartFailure {
        if (!Users.isName(name)) {
            throw new StartFailure("Spaces not allowed in ACL usernames", "Critical error while loading ACLs. Exiting.");
        }
        try {
            users.declare(name, rules);
        } catch (BadRuleException refusal) {
            throw new StartFailure("Error loading ACL rule '" + refusal.rule() + "' for the user named '" + name + "': "
                    + refusal.getMessage(), "Critical error while loading ACLs. Exiting.");
        }
        User user = users.find(name);
        if (user != null && !user.rules().enabled()) {
            log.notice("The user '" + name + "' is disabled (there is no 'on' modifier in the user description). Make sure this is"
                    + " not a configuration error.");
        }
    }

    /**
     * Returns the {@code role} and {@code user} lines for CONFIG REWRITE. The default user gets no line while {@code requirepass} says the
     * same, so that a later change of {@code requirepass} in the file takes effect.
     */
    private List<String> lines() {
        String implied = users.defaultUserHas(password.raw()) ? users.defaultUser().text() : "";
        return file != null ? List.of() : users.lines().stream().filter(line -> !line.equals(implied))
                .map(line -> Arrays.stream(line.split(" ")).map(AccessControl::quotedIfNeeded).collect(Collectors.joining(" "))).toList();
    }

    private List<String> savedLines() {
        return file == null ? configuration.users().saved() : file.saved();
    }

    /** The users and roles that were created, changed or deleted since the node has read or saved them. */
    public Set<AclName> unsaved() {
        Set<String> present = Set.copyOf(file == null ? lines() : users.lines());
        Set<String> saved = Set.copyOf(savedLines());
        return Stream.concat(present.stream(), saved.stream()).filter(line -> !present.contains(line) || !saved.contains(line))
                .map(AclName::ofLine).collect(Collectors.toSet());
    }

    private static String quotedIfNeeded(String word) {
        return PLAIN_WORD.matcher(word).matches() ? word : ConfigLine.quoted(word);
    }
}

package io.granary.node.acl;

import io.granary.node.acl.BadRuleException.Problem;
import io.granary.node.config.FileText;
import io.granary.node.config.Latin1;
import io.granary.persistence.disk.Disk;
import io.granary.persistence.disk.DiskReason;
import io.granary.persistence.disk.Replacement;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Stream;

/** The file of {@code aclfile}: lines {@code user name rules} and {@code role name rules} in any order, without quotes. */
public final class AclFile {

    private final Users users;
    private final Disk disk;
    private final Path file;
    private final String name;
    private final Supplier<String> password;
    private volatile List<String> saved = List.of();
    private volatile Consumer<List<List<String>>> listener = _ -> { };

    /**
     * @param name     the file as errors name it
     * @param password {@code requirepass}, which applies while the file has no line for the default user
     */
    public AclFile(Users users, Disk disk, Path file, String name, Supplier<String> password) {
        this.users = users;
        this.disk = disk;
        this.file = file;
        this.name = name;
        this.password = password;
    }

    /** Sets what gets the lines of users and roles, as words, after each load and save. */
    void listen(Consumer<List<List<String>>> newListener) {
        listener = newListener;
    }

    /**
     * Replaces all users and roles by those of the file. If there is an error in any line, nothing changes.
     *
     * @return all errors in one line, empty if there are none
     */
    public String load() {
        String text;
        try {
            text = FileText.of(disk.read(file));
        } catch (IOException failure) {
            return "Error loading ACLs, opening file '" + name + "': " + DiskReason.of(failure);
        }
        Reader reader = new Reader();
        List<List<String>> lines = Stream.of(text.split("\n", -1))
                .map(line -> Arrays.asList(Latin1.trimmed(line, " \t\r\n").split(" ", -1))).toList();
        // a user may precede its roles
        for (int i = 0; i < lines.size(); i++) {
            if (lines.get(i).getFirst().equals(Role.KEYWORD)) {
                reader.readRole(lines.get(i), i + 1);
            }
        }
        for (int i = 0; i < lines.size(); i++) {
            String first = lines.get(i).getFirst();
            if (!first.isEmpty() && !first.startsWith("#") && !first.equals(Role.KEYWORD)) {
                reader.readUser(lines.get(i), i + 1);
            }
        }
        if (!reader.errors.isEmpty()) {
            return reader.errors.append("WARNING: ACL errors detected, no change to the previously active ACL rules was performed")
                    .toString();
        }
        users.replaceAll(reader.loaded, reader.roles, password.get());
        users.notePasswords(reader.applied);
        saved = users.lines();
        listener.accept(lines.stream().filter(words -> List.of(User.KEYWORD, Role.KEYWORD).contains(words.getFirst())).toList());
        return "";
    }

    /** What the lines declare, and their errors. */
    private final class Reader {

        private final Map<String, UserRules> loaded = new HashMap<>();
        private final Map<String, Role> roles = new HashMap<>();
        private final List<String> applied = new ArrayList<>();
        private final StringBuilder errors = new StringBuilder();

        void readRole(List<String> words, int number) {
            String place = name + ':' + number;
            if (words.size() < 2) {
                errors.append(place).append(": role line requires a role name. ");
                return;
            }
            String role = words.get(1);
            String nameError = Role.nameError(role);
            if (nameError != null) {
                errors.append(place).append(": invalid role name '").append(role).append("': ").append(nameError).append(". ");
            } else if (roles.containsKey(role)) {
                errors.append("WARNING: Duplicate role '").append(role).append("' found on line ").append(number).append(". ");
            } else {
                roles.put(role, apply(users.newRole(), words, place).role(role));
            }
        }

        void readUser(List<String> words, int number) {
            String place = name + ':' + number;
            if (!words.getFirst().equals(User.KEYWORD) || words.size() < 2) {
                errors.append(place).append(" should start with user keyword followed by the username. ");
            } else if (!Users.isName(words.get(1))) {
                errors.append('\'').append(place).append(": username '").append(words.get(1))
                        .append("' contains invalid characters. ");
            } else if (loaded.containsKey(words.get(1))) {
                errors.append("WARNING: Duplicate user '").append(words.get(1)).append("' found on line ").append(number)
                        .append(". ");
            } else {
                loaded.put(words.get(1), apply(users.newRules(roles::get), words, place).rules());
            }
        }

        /** Applies all rules of a line. Reports every unknown command, and the first error of another kind. */
        private UserRulesBuilder apply(UserRulesBuilder rules, List<String> words, String place) {
            boolean reported = false;
            for (String argument : joined(words.subList(2, words.size()), place)) {
                String rule = Latin1.trimmed(argument, "\t\r\n");
                try {
                    rules.apply(rule);
                    applied.add(rule);
                } catch (BadRuleException refusal) {
                    if (refusal.problem() == Problem.UNKNOWN_COMMAND) {
                        errors.append(place).append(": Error in applying operation '").append(rule).append("': ")
                                .append(refusal.getMessage()).append(". ");
                    } else if (!reported) {
                        errors.append(place).append(": ").append(refusal.getMessage()).append(". ");
                        reported = true;
                    }
                }
            }
            return rules;
        }

        private List<String> joined(List<String> arguments, String place) {
            try {
                return UserRulesBuilder.joinSelectors(arguments);
            } catch (BadRuleException _) {
                errors.append(place).append(": Unmatched parenthesis in selector definition. ");
                return List.of();
            }
        }
    }

    /** Writes all users and roles to the file, which is replaced atomically. */
    public void save() throws IOException {
        StringBuilder text = new StringBuilder();
        List<String> lines = users.lines();
        lines.forEach(line -> text.append(line).append('\n'));
        Path temporary = file.resolveSibling(file.getFileName() + ".tmp-" + ProcessHandle.current().pid());
        try (Replacement replacement = new Replacement(disk, temporary, file, 0)) {
            replacement.write(ByteBuffer.wrap(text.toString().getBytes(StandardCharsets.ISO_8859_1)));
            replacement.commit();
        }
        saved = lines;
        listener.accept(lines.stream().map(line -> List.of(line.split(" "))).toList());
    }

    /** The lines at the latest load or save. */
    public List<String> saved() {
        return saved;
    }
}

package io.granary.node.acl;

import io.granary.node.acl.BadRuleException.Problem;
import io.granary.node.config.FileText;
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

/** The file of {@code aclfile}: a line {@code user name rules} for each user, without comments or quotes. */
public final class AclFile {

    private final Users users;
    private final Disk disk;
    private final Path file;
    private final String name;
    private volatile List<String> saved = List.of();

    /** @param name the file as errors name it */
    public AclFile(Users users, Disk disk, Path file, String name) {
        this.users = users;
        this.disk = disk;
        this.file = file;
        this.name = name;
    }

    /**
     * Replaces all users by those of the file. If there is an error in any line, nothing changes.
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
        for (String line : text.split("\n", -1)) {
            reader.read(trimmed(line, " \t\r\n"));
        }
        if (!reader.errors.isEmpty()) {
            return reader.errors.append("WARNING: ACL errors detected, no change to the previously active ACL rules was performed")
                    .toString();
        }
        users.replaceAll(reader.loaded);
        users.notePasswords(reader.applied);
        saved = lines();
        return "";
    }

    private static String trimmed(String text, String characters) {
        int from = 0;
        int to = text.length();
        while (from < to && characters.indexOf(text.charAt(from)) >= 0) {
            from++;
        }
        while (from < to && characters.indexOf(text.charAt(to - 1)) >= 0) {
            to--;
        }
        return text.substring(from, to);
    }

    /** One pass over the lines. */
    private final class Reader {

        private final Map<String, UserRules> loaded = new HashMap<>();
        private final List<String> applied = new ArrayList<>();
        private final StringBuilder errors = new StringBuilder();
        private int number;

        void read(String line) {
            number++;
            if (line.isEmpty()) {
                return;
            }
            List<String> words = Arrays.asList(line.split(" ", -1));
            String place = name + ':' + number;
            if (!words.getFirst().equals("user") || words.size() < 2) {
                errors.append(place).append(" should start with user keyword followed by the username. ");
            } else if (!Users.isName(words.get(1))) {
                errors.append('\'').append(place).append(": username '").append(words.get(1))
                        .append("' contains invalid characters. ");
            } else if (loaded.containsKey(words.get(1))) {
                errors.append("WARNING: Duplicate user '").append(words.get(1)).append("' found on line ").append(number)
                        .append(". ");
            } else {
                loaded.put(words.get(1), rules(words.subList(2, words.size()), place));
            }
        }

        /** Applies all rules of a user. Reports every unknown command, and the first error of another kind. */
        private UserRules rules(List<String> arguments, String place) {
            UserRulesBuilder rules = users.newRules();
            boolean reported = false;
            for (String argument : joined(arguments, place)) {
                String rule = trimmed(argument, "\t\r\n");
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
            return rules.rules();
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

    /** Writes all users to the file, which is replaced atomically. */
    public void save() throws IOException {
        StringBuilder text = new StringBuilder();
        List<String> lines = lines();
        lines.forEach(line -> text.append(line).append('\n'));
        Path temporary = file.resolveSibling(file.getFileName() + ".tmp-" + ProcessHandle.current().pid());
        try (Replacement replacement = new Replacement(disk, temporary, file, 0)) {
            replacement.write(ByteBuffer.wrap(text.toString().getBytes(StandardCharsets.ISO_8859_1)));
            replacement.commit();
        }
        saved = lines;
    }

    /** The lines for the present users. */
    public List<String> lines() {
        return users.all().stream().map(User::text).toList();
    }

    /** The lines for the users at the latest load or save. */
    public List<String> saved() {
        return saved;
    }
}

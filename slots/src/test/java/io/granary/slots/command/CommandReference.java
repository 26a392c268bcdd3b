package io.granary.slots.command;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;

/** The reference of all commands in Markdown. It is generated from the command table, so the two always agree. */
public final class CommandReference {

    private static final String INTRODUCTION = """
            # Commands

            This page is generated from the command table. `[x]` is optional, `<x | y>` and `[x | y]` are alternatives, and
            `[x ...]` can be repeated. *Since* is the Redis version that introduced the command, or the Valkey or Granary version if
            Redis lacks it.

            When Redis loads Granary's RDB files or `DUMP` payloads, it drops the TTLs of sorted set members (`ZEXPIRE`) and
            collection caps (`LIMIT`). Neither Redis nor Valkey can load a file that contains a path hash (`PHSET`). Compressed
            (Roaring) bitmaps, which `bitmap-default-roaring` enables, require Redis 8.12.
            """;

    private CommandReference() {
    }

    /** The complete Markdown file, which ends with a line break. */
    public static String markdown(CommandTable<?> table) {
        StringBuilder text = new StringBuilder(INTRODUCTION);
        long commands = runnable(table.all()).count();
        text.append("\n%d commands and subcommands.\n".formatted(commands));
        for (Group group : Group.values()) {
            List<? extends Command<?>> rows = runnable(table.all()).filter(row -> row.group() == group)
                    .sorted(Comparator.comparing(Command::name)).toList();
            if (!rows.isEmpty()) {
                text.append(section(group, rows));
            }
        }
        return text.toString();
    }

    /** The commands that can run. A container that only has subcommands is not among them. */
    private static Stream<? extends Command<?>> runnable(List<? extends Command<?>> rows) {
        return rows.stream().filter(Command::hasBody);
    }

    private static String section(Group group, List<? extends Command<?>> rows) {
        String name = group.text().replace('-', ' ');
        StringBuilder section = new StringBuilder("\n## " + name.substring(0, 1).toUpperCase(Locale.ROOT) + name.substring(1)
                + "\n\n| command | arguments | since | complexity | |\n|---|---|---|---|---|\n");
        for (Command<?> row : rows) {
            List<String> cells = new ArrayList<>(List.of(code(row.name()), code(row.syntax().text()), row.doc().since(),
                    escaped(row.doc().complexity()), escaped(row.doc().summary()) + deprecation(row.doc())));
            section.append("| ").append(String.join(" | ", cells)).append(" |\n");
        }
        return section.toString();
    }

    private static String deprecation(CommandDoc doc) {
        CommandDoc.Deprecation deprecation = doc.deprecation();
        return deprecation == null ? "" : " Deprecated since " + deprecation.since()
                + (deprecation.replacedBy().isEmpty() ? "." : ": use " + escaped(deprecation.replacedBy()) + ".");
    }

    private static String code(String text) {
        return text.isEmpty() ? "" : "`" + escaped(text) + "`";
    }

    /** Escapes vertical bars, because a bar would end the cell of a Markdown table, even within code. */
    private static String escaped(String text) {
        return text.replace("|", "\\|");
    }
}

package io.granary.node.config;

import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;

/** The reference of all directives, written from their table. */
final class ConfigurationReference {
    private static final String INTRODUCTION = """
            # Configuration

            This page is generated from the directive table (`io.granary.node.config`), and a test keeps it up to date.

            Start a node with `granary-server [file.conf] [--directive value ...] [-]`. The file uses redis.conf syntax: one
            directive per line, `#` for comments, and `"double"` or `'single'` quotes around values that contain spaces. Double
            quotes support `\\n` and `\\xHH`. Names are case-insensitive, `include` accepts a file or a glob, and the last occurrence
            of a directive wins. Sizes take units: `1k` is 1000 bytes and `1kb` is 1024, and likewise for `m`, `mb`, `g` and `gb`.

            With `-`, the node also reads directives from standard input. Command-line arguments are applied last. They also accept
            names with underscores or without dashes, and `true` and `false` for `yes` and `no`.

            Granary accepts every directive of redis.conf (Redis 8.0) and valkey.conf (Valkey 9.1). Those in the [last
            section](#without-effect) can be set and read but have no effect, which the node logs at startup. The *CONFIG SET*
            column shows whether a value can be changed at runtime; `dir` and `dbfilename` also require `enable-protected-configs`.
            `CONFIG GET` returns hidden directives only when asked for their full name, and passwords only to users who may run
            `CONFIG SET`.

            `CONFIG REWRITE` saves only the values that were changed at runtime, and leaves all other lines untouched. Several nodes
            can therefore share a file and take their own values, such as `port` and `dir`, as arguments.

            `source` defines a backing store for [read-through and write-behind](../features/read-through-write-behind.md).
            `rename-command` renames a command, or disables it with `""`. `user name rule ...` declares a user with `ACL SETUSER`
            rules, and `role name rule ...` a role. Declare them either this way or in the `aclfile`, but not both. A line
            for the default user takes precedence over `requirepass`. The `sentinel` directive is rejected.

            JSON, search, time series, Bloom filters, vector sets and TLS are built in, so `loadmodule` lines for them load nothing.
            Their options set the matching directives, such as `RETENTION_POLICY` for `ts-retention-policy`,
            unless a line of its own sets the directive. Lines for Gears and Graph, which Granary does not support, are ignored. Any
            other module is an error. Other options, and module settings (`search-*`, `ts-*`, `json.*`) that are not
            listed below, have no effect, and are logged.

            A JVM cannot daemonize itself, so the `bin/granary-server` launcher implements `daemonize yes`.
            """;

    private ConfigurationReference() { }

    /** The whole page, in Markdown. */
    static String markdown() {
        StringBuilder page = new StringBuilder(INTRODUCTION);
        List<Directive> ineffective = new ArrayList<>();
        for (Directives.Part part : Directives.parts()) {
            List<Directive> effective = part.table().stream().filter(Directive::isEffective).toList();
            part.table().stream().filter(directive -> !directive.isEffective()).forEach(ineffective::add);
            if (!effective.isEmpty()) {
                page.append("\n## ").append(part.title())
                        .append("\n\n| Directive | Values | Default | CONFIG SET | Description |\n|---|---|---|---|---|\n");
                effective.forEach(directive -> appendRow(page, directive));
            }
        }
        page.append("\n## Without effect\n\nThese directives of redis.conf, valkey.conf and earlier releases change nothing:\n\n");
        page.append(ineffective.stream().map(Directive::name).sorted().map(name -> '`' + name + '`').collect(Collectors.joining(",\n")));
        return page.append('\n').toString();
    }

    private static void appendRow(StringBuilder page, Directive directive) {
        page.append("| `").append(directive.name()).append('`');
        if (directive.alias() != null) {
            page.append("<br>`").append(directive.alias()).append('`');
        }
        if (directive.isHidden()) {
            page.append(" (hidden)");
        }
        page.append(" | ").append(directive.syntax().shape());
        page.append(" | ").append(directive.initial().isEmpty() ? "`\"\"`" : '`' + directive.initial() + '`');
        page.append(" | ").append(directive.isFixed() ? "no" : directive.isGuarded() ? "protected" : "yes");
        page.append(" | ").append(directive.summary()).append(" |\n");
    }
}

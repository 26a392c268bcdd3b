package io.granary.node.config;

import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;

/** The reference of all directives, written from their table. */
final class ConfigurationReference {
    private static final String INTRODUCTION = """
            # Configuration

            This page is generated from the table of directives (`io.granary.node.config`). A test compares the two.

            Start a node with `granary-server [file.conf] [--directive value ...] [-]`. The file has the format of redis.conf:
            one directive in each line, `#` for comments, and `"double"` or `'single'` quotes around values with blanks. Double
            quotes support `\\n` and `\\xHH`. Names can be in any case. `include` takes a file or a pattern. If a directive
            appears several times, the last line applies. With `-` the node also reads lines from the standard input. It reads
            the arguments last. In arguments you can write names with underscores or without dashes, and `true` and `false`
            for `yes` and `no`. Sizes have units: `1k` is 1000 bytes, `1kb` is 1024 bytes, and also `m`, `mb`, `g` and `gb`.

            Granary knows all directives of redis.conf (Redis 8.0) and valkey.conf (Valkey 9.1). The [last section](#without-effect)
            lists directives that change nothing here. The node accepts and shows them, and names them in its log when it starts.
            The column *CONFIG SET* shows whether you can change the value while the node runs. You can change `dir` and
            `dbfilename` only if `enable-protected-configs` allows it. CONFIG GET shows hidden directives only by their full name.

            CONFIG REWRITE writes the values that were changed while the node ran into the configuration file. All other lines
            stay as they are. So several nodes can share a file, and get their own values, such as `port` and `dir`, as
            arguments.

            `source` names a database or a web service from which keys come ([sources](../features/read-through-write-behind.md)).
            `rename-command` gives a command another name, or removes it with `""`. `user name rule ...` declares a user with
            the rules of ACL SETUSER. Declare all users either in such lines or in the file of `aclfile`; both take precedence
            over `requirepass`. Granary refuses the directive `sentinel`.

            JSON, search, Bloom filters and vector sets are built in, so `loadmodule` for them does nothing. The node also starts with the
            lines for time series and Gears, which it does not have. It refuses other modules. Settings of modules (`search-*`, `bf-*`,
            `cf-*`, `ts-*`, `json.*`) have no effect unless a table below lists them. The log names these lines.

            A JVM cannot go to the background itself. `bin/granary-server` does it if `daemonize` is `yes`.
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
                        .append("\n\n| directive | values | default | CONFIG SET | what it is |\n|---|---|---|---|---|\n");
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

package io.granary.node.config;

import static io.granary.node.config.Directive.of;

import java.util.List;

/** The directives about keys that come from databases. The directive {@code source} itself is in {@link DeclaredSources}. */
final class SourceDirectives {
    static final List<Directive> TABLE = List.of(
            of("source-drivers", FreeText.any(TextRule.PATH), "drivers",
                    "The directory of JDBC drivers for `source`, relative to `dir`.").fixed().effective());

    private SourceDirectives() { }
}

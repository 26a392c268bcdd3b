package io.granary.tools.granary;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Model.PositionalParamSpec;

/** The second half of docs/reference/cli.md says what the verbs say of themselves. */
class CliReferenceTest {

    private static final Path PAGE = Path.of("../docs/reference/cli.md");
    private static final String MARK = "<!-- From here on written from the subcommands by CliReferenceTest. -->\n";

    private final CommandSpec granary = GranaryCli.commandLine().getCommandSpec();

    /** Run with {@code -Dgranary.write-docs=true} to write the half anew. */
    @Test
    void thePageSaysWhatTheVerbsSay() throws IOException {
        String page = Files.readString(PAGE);
        String byHand = page.substring(0, page.indexOf(MARK) + MARK.length());
        if (Boolean.getBoolean("granary.write-docs")) {
            Files.writeString(PAGE, byHand + reference());
        }
        assertThat(Files.readString(PAGE)).isEqualTo(byHand + reference());
    }

    private String reference() {
        CommandSpec check = granary.subcommands().get("check").getCommandSpec();
        List<String> common = Stream.concat(check.positionalParameters().stream().map(CliReferenceTest::row), commonOptions().stream()
                .filter(option -> !option.hidden()).map(CliReferenceTest::row)).toList();
        StringBuilder text = new StringBuilder("\n## Common options\n\nMost subcommands accept these options.\n" + rows(common));
        granary.subcommands().forEach((verb, line) -> {
            if (!verb.equals("help")) {
                text.append(verb(line.getCommandSpec(), Set.copyOf(common)));
            }
        });
        return text.toString();
    }

    private List<OptionSpec> commonOptions() {
        return granary.subcommands().get("check").getCommandSpec().mixins().get("options").options();
    }

    private static String verb(CommandSpec verb, Set<String> common) {
        boolean takesAll = verb.mixins().containsKey("options");
        List<OptionSpec> options = verb.options().stream()
                .filter(option -> !option.versionHelp() && !option.usageHelp() && !option.hidden()).toList();
        String parameters = verb.positionalParameters().stream()
                .map(CliReferenceTest::synopsis).collect(Collectors.joining(" "));
        String shared = options.stream().filter(option -> common.contains(row(option)))
                .map(option -> "`" + option.longestName() + "`").collect(Collectors.joining(", "));
        return "\n## granary " + verb.name() + "\n\n" + String.join(" ", verb.usageMessage().description()) + "\n\n"
                + "```\ngranary " + verb.name() + (options.isEmpty() ? "" : " [OPTION...]")
                + (parameters.isEmpty() ? "" : " " + parameters) + "\n```\n"
                + rows(Stream.concat(verb.positionalParameters().stream().map(CliReferenceTest::row),
                        options.stream().map(CliReferenceTest::row)).filter(row -> !common.contains(row)).toList())
                + (takesAll ? "\nAlso accepts the [common options](#common-options).\n"
                        : shared.isEmpty() ? "" : "\nAlso accepts these [common options](#common-options): " + shared + ".\n");
    }

    private static String synopsis(PositionalParamSpec parameter) {
        String label = parameter.paramLabel();
        String many = parameter.arity().max() > 2 && !label.contains("...") ? label + "..." : label;
        return parameter.arity().min() == 0 && !label.startsWith("[") ? "[" + many + "]" : many;
    }

    private static String rows(List<String> rows) {
        return rows.isEmpty() ? "" : "\n| Argument | Description |\n|---|---|\n" + String.join("", rows);
    }

    private static String row(PositionalParamSpec parameter) {
        return "| `" + parameter.paramLabel() + "` | " + String.join(" ", parameter.description()) + " |\n";
    }

    private static String row(OptionSpec option) {
        String names = Stream.of(option.names()).filter(name -> !name.startsWith("--cluster-"))
                .map(name -> "`" + name + "`").collect(Collectors.joining(", "));
        boolean valued = option.arity().max() > 0;
        return "| " + names + (valued ? " `" + option.paramLabel() + "`" : "") + " | "
                + String.join(" ", option.description()) + " |\n";
    }
}

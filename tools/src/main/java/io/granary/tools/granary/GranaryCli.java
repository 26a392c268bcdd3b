package io.granary.tools.granary;

import io.granary.node.config.DecodedText;
import io.granary.slots.SlotSet;
import io.granary.tools.plan.PlanFile;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Help.Ansi;
import picocli.CommandLine.HelpCommand;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.ParseResult;
import picocli.CommandLine.RunLast;
import picocli.CommandLine.TypeConversionException;
import picocli.CommandLine.UnmatchedArgumentException;

/** The {@code granary} command. */
@Command(
        name = "granary",
        description = "Runs a Granary cluster on this machine, and manages clusters of Granary, Redis and Valkey.",
        preprocessor = WordOrder.class,
        synopsisSubcommandLabel = "VERB",
        commandListHeading = "%nVerbs:%n",
        exitCodeListHeading = "%nExit codes:%n",
        exitCodeList = {"0:done", "1:failed", "2:wrong usage", "3:the cluster is not ok"})
public final class GranaryCli {

    /** In the order in which the help lists them. */
    private static final List<Class<?>> VERBS = List.of(
            UpCommand.class, DownCommand.class, StatusCommand.class,
            CreateCommand.class, CheckCommand.class, FixCommand.class, InfoCommand.class,
            AddNodeCommand.class, DelNodeCommand.class, FailoverCommand.class, UpgradeCommand.class, UndoCommand.class,
            PromiseCommand.class, CallCommand.class, SetTimeoutCommand.class,
            FollowCommand.class, FollowingCommand.class, TakeOverCommand.class, RejoinCommand.class, ImportCommand.class,
            ReshardCommand.class, RebalanceCommand.class, ApplyCommand.class,
            BackupCommand.class, RestoreCommand.class, CheckRdbCommand.class, CheckAofCommand.class, TopCommand.class,
            DashboardCommand.class,
            CompletionCommand.class, VersionCommand.class, HelpCommand.class);

    /** These two describe all verbs. */
    private static final Set<Class<?>> ABOUT_ALL = Set.of(CompletionCommand.class, HelpCommand.class);

    public static void main(String[] words) {
        System.exit(execute(words));
    }

    /** Runs a call with these words, and returns its exit code. */
    public static int execute(String... words) {
        return commandLine(words).execute(words);
    }

    /**
     * The command for a call with these words. If the first one is a verb, the command knows no other verb: picocli would read the options
     * of all of them, which takes a third of the time of a short call.
     */
    static CommandLine commandLine(String... words) {
        List<Class<?>> called = VERBS.stream().filter(verb -> words.length > 0 && !ABOUT_ALL.contains(verb))
                .filter(verb -> Objects.requireNonNull(verb.getAnnotation(Command.class)).name().equals(words[0])).toList();
        CommandLine line = new CommandLine(new GranaryCli());
        (called.isEmpty() ? VERBS : called).forEach(line::addSubcommand);
        addHelp(line.getCommandSpec());
        line.getSubcommands().values().forEach(verb -> addHelp(verb.getCommandSpec()));
        line.setExpandAtFiles(false);
        line.setColorScheme(CommandLine.Help.defaultColorScheme(colours() ? Ansi.ON : Ansi.OFF));
        FailureReport failures = new FailureReport();
        line.setExecutionExceptionHandler(failures).setParameterExceptionHandler(failures);
        line.setExecutionStrategy(GranaryCli::run);
        line.setCaseInsensitiveEnumValuesAllowed(true);
        line.registerConverter(Weight.class, Weight::parse);
        line.registerConverter(SlotSet.class, GranaryCli::slots);
        return line;
    }

    /** Where {@code -h} names a host, only {@code --help} is the option for help; see {@link WordOrder}. */
    private static void addHelp(CommandSpec command) {
        command.version(VersionCommand.TEXT);
        if (command.findOption("--help") == null) {
            String[] names = command.findOption("-h") == null ? new String[] {"-h", "--help"} : new String[] {"--help"};
            command.addOption(OptionSpec.builder(names).usageHelp(true).description("show this help and exit").build());
            command.addOption(OptionSpec.builder("-V", "--version").versionHelp(true)
                    .description("print the version and exit").build());
        }
    }

    /** Runs the command. An unknown argument is an error even if the user also asks for help, because the user meant another command. */
    private static int run(ParseResult words) {
        for (ParseResult each = words; each != null; each = each.subcommand()) {
            if (!each.unmatched().isEmpty()) {
                throw new UnmatchedArgumentException(each.commandSpec().commandLine(), each.unmatched());
            }
        }
        DecodedText.refusal(words.originalArgs().toArray(String[]::new)).ifPresent(reason -> {
            throw new ParameterException(words.commandSpec().commandLine(), reason);
        });
        return new RunLast().execute(words);
    }

    private static SlotSet slots(String ranges) {
        try {
            return SlotSet.of(PlanFile.ranges(ranges));
        } catch (IllegalArgumentException e) {
            throw new TypeConversionException(e.getMessage());
        }
    }

    /** Whether to use colours: only on a terminal, and not if NO_COLOR is set. */
    static boolean colours() {
        String noColor = System.getenv("NO_COLOR");
        return (noColor == null || noColor.isEmpty()) && onTerminal();
    }

    /** Whether a user is at the terminal and can answer. */
    @SuppressWarnings("SystemConsoleNull") // Java 25 has no console without a terminal
    static boolean onTerminal() {
        return System.console() != null && System.console().isTerminal();
    }
}

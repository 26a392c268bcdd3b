package io.granary.tools.granary;

import io.granary.node.config.DecodedText;
import io.granary.node.process.LaunchArguments;
import io.granary.slots.SlotSet;
import io.granary.tools.plan.PlanFile;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Help;
import picocli.CommandLine.Help.Ansi;
import picocli.CommandLine.HelpCommand;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Model.UsageMessageSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.ParseResult;
import picocli.CommandLine.RunLast;
import picocli.CommandLine.TypeConversionException;
import picocli.CommandLine.UnmatchedArgumentException;

/** The {@code granary} command. */
@Command(
        name = "granary",
        description = "Runs a local Granary cluster, and manages Granary, Redis and Valkey clusters.",
        preprocessor = WordOrder.class,
        synopsisSubcommandLabel = "SUBCOMMAND",
        commandListHeading = "",
        exitCodeListHeading = "%nExit codes:%n",
        exitCodeList = {"0:success", "1:failure", "2:invalid usage", "3:the cluster is not ok"})
public final class GranaryCli {

    /** The verbs for one task. */
    private record Task(String heading, List<Class<?>> verbs) {}

    /** In the order in which the help lists them. */
    private static final List<Task> TASKS = List.of(
            new Task("Run a cluster on this machine", List.of(UpCommand.class, DownCommand.class)),
            new Task("Monitor a cluster", List.of(StatusCommand.class, InfoCommand.class, TopCommand.class, DashboardCommand.class)),
            new Task("Check and repair", List.of(CheckCommand.class, CompareCommand.class, FixCommand.class)),
            new Task("Set up and change nodes", List.of(
                    CreateCommand.class, ReshapeCommand.class, AddNodeCommand.class, DelNodeCommand.class, FailoverCommand.class,
                    UpgradeCommand.class, RolloutCommand.class)),
            new Task("Change settings", List.of(PromiseCommand.class, VotersCommand.class, SetTimeoutCommand.class, CallCommand.class)),
            new Task("Move slots", List.of(ReshardCommand.class, RebalanceCommand.class, ApplyCommand.class)),
            new Task("Migrate from Redis, or run a standby", List.of(
                    FollowCommand.class, FollowingCommand.class, TakeOverCommand.class, RejoinCommand.class, ImportCommand.class)),
            new Task("Back up and restore", List.of(
                    BackupCommand.class, RestoreCommand.class, UndoCommand.class, CheckRdbCommand.class, CheckAofCommand.class)),
            new Task("About this program", List.of(CompletionCommand.class, VersionCommand.class, HelpCommand.class)));

    private static final List<Class<?>> VERBS = TASKS.stream().flatMap(task -> task.verbs().stream()).toList();

    /** These two describe all verbs. */
    private static final Set<Class<?>> ABOUT_ALL = Set.of(CompletionCommand.class, HelpCommand.class);

    public static void main(String[] words) {
        System.exit(execute(LaunchArguments.orElse(words)));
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
                .filter(verb -> name(verb).equals(words[0])).toList();
        CommandLine line = new CommandLine(new GranaryCli());
        (called.isEmpty() ? VERBS : called).forEach(line::addSubcommand);
        addHelp(line.getCommandSpec());
        line.getSubcommands().values().forEach(verb -> addHelp(verb.getCommandSpec()));
        line.getHelpSectionMap().put(UsageMessageSpec.SECTION_KEY_COMMAND_LIST, GranaryCli::verbsByTask);
        line.setExpandAtFiles(false);
        line.setColorScheme(Help.defaultColorScheme(colours() ? Ansi.ON : Ansi.OFF));
        FailureReport failures = new FailureReport();
        line.setExecutionExceptionHandler(failures).setParameterExceptionHandler(failures);
        line.setExecutionStrategy(GranaryCli::run);
        line.setCaseInsensitiveEnumValuesAllowed(true);
        line.registerConverter(Weight.class, Weight::parse);
        line.registerConverter(LocalShape.class, LocalShape::parse);
        line.registerConverter(SlotSet.class, GranaryCli::slots);
        return line;
    }

    private static String name(Class<?> verb) {
        return Objects.requireNonNull(verb.getAnnotation(Command.class)).name();
    }

    private static String verbsByTask(Help help) {
        StringBuilder text = new StringBuilder();
        for (Task task : TASKS) {
            Map<String, Help> verbs = new LinkedHashMap<>(help.subcommands());
            verbs.keySet().retainAll(task.verbs().stream().map(GranaryCli::name).toList());
            if (!verbs.isEmpty()) {
                text.append(help.createHeading("%n%s:%n", task.heading())).append(help.commandList(verbs));
            }
        }
        return text.toString();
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
            return PlanFile.slots(ranges);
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

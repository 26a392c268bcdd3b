package io.granary.tools.granary;

import com.google.common.collect.ImmutableMap;
import io.granary.tools.cluster.ClusterUnhealthy;
import io.granary.tools.cluster.Reason;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import picocli.CommandLine;
import picocli.CommandLine.IExecutionExceptionHandler;
import picocli.CommandLine.IParameterExceptionHandler;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.ParseResult;
import picocli.CommandLine.UnmatchedArgumentException;

/** Reports a failed run: its reason on the error stream, and with {@code --json} also in a JSON document. */
final class FailureReport implements IExecutionExceptionHandler, IParameterExceptionHandler {

    private static final String JSON = "--json";

    /** An {@link IOException} is reported by its message alone. Any other exception is a bug in Granary and shows its stack trace. */
    @Override
    public int handleExecutionException(Exception failure, CommandLine verb, ParseResult all) throws Exception {
        if (!(failure instanceof IOException)) {
            throw failure;
        }
        String reason = Reason.of(failure);
        new Screen(verb, verb.getParseResult().hasMatchedOption(JSON)).print(document(reason));
        verb.getErr().println(verb.getColorScheme().errorText("granary: " + reason));
        return failure instanceof ClusterUnhealthy ? ExitCode.UNHEALTHY : ExitCode.FAILED;
    }

    /** The arguments could not be parsed, so this method searches the arguments themselves for {@code --json}. */
    @Override
    public int handleParseException(ParameterException refusal, String[] words) {
        CommandLine verb = refusal.getCommandLine();
        String problem = refusal.getMessage().lines().map(String::strip).collect(Collectors.joining(" "));
        Screen screen = new Screen(verb, Stream.of(words).takeWhile(word -> !word.equals(WordOrder.REST)).anyMatch(JSON::equals));
        screen.print(document(problem));
        screen.warn(verb.getColorScheme().errorText("granary: " + problem).toString());
        screen.warn("see " + verb.getCommandSpec().qualifiedName() + " --help" + suggestion(refusal));
        return ExitCode.USAGE;
    }

    /** Suggests an existing command or option for an unknown one. */
    private static String suggestion(ParameterException refusal) {
        List<String> alike = refusal instanceof UnmatchedArgumentException unmatched ? unmatched.getSuggestions() : List.of();
        return alike.isEmpty() ? "" : "; did you mean " + alike.getFirst() + "?";
    }

    private static Map<String, Object> document(String problem) {
        return ImmutableMap.of("ok", false, "problem", problem);
    }
}

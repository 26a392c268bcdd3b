package io.granary.tools.granary;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.ParameterException;

/**
 * Separates the command of {@code granary call} from the options. The parser would read the ACL rule {@code -acl} as {@code -a cl}.
 *
 * <p>Options stand before the command, or with their exact names after its last word. There they could also be data, so the user gets a
 * notice. A call with an option in the middle is refused. All other words belong to the command.
 */
final class CallWords {

    private static final String ADVICE = "write -- before the command, and the options of granary before that";

    private final CommandSpec call;
    private final List<String> words;

    /** @param words the arguments after the verb */
    CallWords(CommandSpec call, List<String> words) {
        this.call = call;
        this.words = List.copyOf(words);
    }

    /** The options and the address, then {@code --}, then the command. */
    List<String> separated() {
        int start = commandStart();
        if (start >= words.size() || words.get(start).equals(WordOrder.REST)) {
            return words;
        }
        int end = start;
        while (end < words.size() && option(words.get(end)) == null && !words.get(end).equals(WordOrder.REST)) {
            end++;
        }
        int optionsEnd = optionsEnd(end);
        List<String> rest = words.subList(optionsEnd, words.size());
        if (!rest.isEmpty() && !isEscaped(rest)) {
            throw new ParameterException(call.commandLine(),
                    name(words.get(end)) + " may be an option or a word of the command: " + ADVICE);
        }
        List<String> options = words.subList(end, optionsEnd);
        // the advice of status and the calls of redis-cli end with these
        if (end < words.size() && !words.get(end).matches("--(cluster-)?only-.*")) {
            call.commandLine().getErr().println("granary: " + name(words.get(end)) + " counts as an option. To send it, " + ADVICE);
        }
        List<String> separated = new ArrayList<>(words.subList(0, start));
        separated.addAll(options);
        separated.add(WordOrder.REST);
        separated.addAll(words.subList(start, end));
        rest.stream().skip(1).forEach(separated::add);
        return separated;
    }

    private int commandStart() {
        int at = 0;
        while (at < words.size() && !words.get(at).equals(WordOrder.REST)
                && (words.get(at).startsWith("-") || Words.isAddress(words.get(at)))) {
            at += length(words.get(at));
        }
        return at;
    }

    /** The end of the complete options that begin here. Help is none of them: the call would succeed without sending the command. */
    private int optionsEnd(int from) {
        int at = from;
        while (at < words.size()) {
            OptionSpec option = option(words.get(at));
            int next = at + length(words.get(at));
            if (option == null || option.usageHelp() || option.versionHelp() || next > words.size() || WordOrder.meansHelp(words, at)) {
                break;
            }
            at = next;
        }
        return at;
    }

    /** Whether the words begin with a {@code --} that has a purpose, as in {@code ACL SETUSER shop -- -acl}. Another one may be data. */
    private static boolean isEscaped(List<String> rest) {
        return rest.getFirst().equals(WordOrder.REST) && rest.stream().skip(1).anyMatch(word -> word.startsWith("-"));
    }

    /** The number of words of the option that begins with this one. */
    private int length(String word) {
        OptionSpec option = call.optionsMap().get(word);
        return option == null ? 1 : 1 + option.arity().min();
    }

    private @Nullable OptionSpec option(String word) {
        return call.optionsMap().get(name(word));
    }

    /** The word without the value, for {@code --timeout=5} and {@code -p7001}. */
    private static String name(String word) {
        return word.matches("-p\\d+") ? "-p" : word.split("=", 2)[0];
    }
}

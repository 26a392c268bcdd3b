package io.granary.tools.granary;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Stack;
import picocli.CommandLine;
import picocli.CommandLine.IParameterPreprocessor;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;

/**
 * Sorts the arguments into the order that the parser expects. Options may stand before the command, as in {@code granary -h
 * HOST -p PORT check}, and {@code --cluster} may stand there as in redis-cli. {@code -h} without a host means {@code --help},
 * as in redis-cli.
 */
final class WordOrder implements IParameterPreprocessor {

    static final String REST = "--";
    private static final String HOST = "-h";
    private static final String HELP = "--help";
    private static final String REDIS_CLI = "--cluster";

    /** The first word is on top of the stack. */
    @Override
    public boolean preprocess(Stack<String> words, CommandSpec granary, ArgSpec argument, Map<String, Object> info) {
        List<String> ordered = new ArrayList<>(words.reversed());
        verbFirst(ordered, granary.subcommands());
        CommandLine verb = ordered.isEmpty() ? null : granary.subcommands().get(ordered.getFirst());
        if (verb != null && verb.getCommandName().equals("call")) {
            List<String> arguments = ordered.subList(1, ordered.size());
            List<String> separated = new CallWords(verb.getCommandSpec(), arguments).separated();
            arguments.clear();
            ordered.addAll(separated);
        }
        nameHelp(ordered);
        words.clear();
        words.addAll(ordered.reversed());
        return false;
    }

    private static void nameHelp(List<String> words) {
        for (int i = 0; i < words.size() && !words.get(i).equals(REST); i++) {
            if (meansHelp(words, i)) {
                words.set(i, HELP);
            }
        }
    }

    /** Whether the word at this index is a {@code -h} without a host. */
    static boolean meansHelp(List<String> words, int at) {
        return words.get(at).equals(HOST) && (at + 1 == words.size() || words.get(at + 1).startsWith("-"));
    }

    private static void verbFirst(List<String> words, Map<String, CommandLine> verbs) {
        for (int i = 1; i < words.size(); i++) {
            CommandLine verb = verbs.get(words.get(i));
            List<String> before = words.subList(0, i);
            if (verb != null && areOptions(before, verb.getCommandSpec())) {
                Collections.rotate(words.subList(0, i + 1), 1);
                words.subList(0, i + 1).remove(REDIS_CLI);
                return;
            }
        }
    }

    /** Whether the arguments are options of this command with their values. */
    private static boolean areOptions(List<String> words, CommandSpec verb) {
        int i = 0;
        while (i < words.size()) {
            String word = words.get(i);
            OptionSpec option = verb.optionsMap().get(word);
            if (option != null) {
                i += 1 + option.arity().min();
            } else if (word.equals(REDIS_CLI) || verb.optionsMap().containsKey(nameBeforeValue(word))) {
                i++;
            } else {
                return false;
            }
        }
        return i == words.size();
    }

    /** The name of an option whose argument also contains its value, as in {@code --timeout=5} or {@code -p7001}. */
    private static String nameBeforeValue(String word) {
        return word.startsWith("--") ? word.replaceFirst("=.*", "") : word.substring(0, Math.min(2, word.length()));
    }
}

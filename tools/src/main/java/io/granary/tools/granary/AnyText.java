package io.granary.tools.granary;

import java.util.Stack;
import picocli.CommandLine.IParameterConsumer;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;

/**
 * Reads the value of an option that may begin with a dash, such as a password. The parser would take {@code -h7Qx} for {@code -h}.
 * The exact name of an option is no value: in {@code -a $EMPTY --dry-run}, the password is missing.
 */
final class AnyText implements IParameterConsumer {

    private boolean given;

    @Override
    public void consumeParameters(Stack<String> words, ArgSpec option, CommandSpec verb) {
        String name = ((OptionSpec) option).longestName();
        boolean present = !words.isEmpty() && !words.peek().equals(WordOrder.REST)
                && !verb.optionsMap().containsKey(words.peek().split("=", 2)[0]);
        Usage.require(verb, present, "missing: the " + option.paramLabel() + " of " + name);
        Usage.require(verb, !given, name + " may be given only once");
        given = true;
        option.setValue(words.pop());
    }
}

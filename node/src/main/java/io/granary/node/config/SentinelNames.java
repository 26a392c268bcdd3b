package io.granary.node.config;

import io.granary.slots.keyspace.StandaloneDatabases;
import java.util.List;
import java.util.stream.IntStream;

/** The syntax of {@code sentinel-names}: a name for each standalone server inside the cluster. */
public final class SentinelNames implements ValueSyntax {

    static final String FIRST = "mymaster";

    /** The names of all servers. Servers that the value leaves out are called {@code mymaster2} and so on. */
    public static List<String> of(String value) {
        String[] words = value.split(" ");
        return IntStream.range(0, StandaloneDatabases.SERVERS).mapToObj(i -> i < words.length ? words[i] : FIRST + (i + 1)).toList();
    }

    @Override
    public String parse(List<String> words, String current) throws BadValueException {
        if (words.isEmpty() || words.size() > StandaloneDatabases.SERVERS) {
            throw new BadValueException("there may be " + shape());
        }
        if (!words.stream().allMatch(word -> word.matches("[\\w.:@/-]+"))) {
            throw new BadValueException("a name consists of letters, digits and the characters _ . : @ / -");
        }
        String value = String.join(" ", words);
        if (of(value).stream().distinct().count() < StandaloneDatabases.SERVERS) {
            throw new BadValueException("two servers would have the same name");
        }
        return value;
    }

    @Override
    public boolean takesManyWords() {
        return true;
    }

    @Override
    public String shape() {
        return "1 to " + StandaloneDatabases.SERVERS + " names";
    }
}

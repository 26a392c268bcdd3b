package io.granary.node.replication;

import io.granary.modules.DataCommands;
import io.granary.slots.command.CommandFlag;
import io.granary.slots.command.Group;
import io.granary.slots.transcript.RequestsFromSyntax;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Random;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** A value of {@code equal-data.txt} in one of its sizes, and the requests for it. That file explains the notation. */
record EqualValue(String name, Group group, int size, boolean isOrdered, List<String> lines) {

    private static final Pattern VARIABLE = Pattern.compile("[#?^]|<([^>]*)>");
    private static final int REQUESTS_PER_COMMAND = 3;

    /** Requests whose results depend on the time or on chance, or show internals such as the nodes of a stream. */
    private static final Pattern INCOMPARABLE = Pattern.compile("""
            ^(\\w*(expire|ttl|rand\\w+)|p?setex|spop|[hsz]scan|xinfo|xpending|x\\w*claim\
            |pfdebug|pfselftest|json.debug|tdigest.info|ts.info|vinfo)\\s\
            | (EX|PX|CLAIM|BLOCK|~) |^xadd .* \\* |^x(add|trim) .*ACKED|^zrangestore .*LIMIT -\
            |^ts.(incr|decr)by (?!.* TIMESTAMP [0-9])|^ts.m?add .* [*]\\s""");

    static List<EqualValue> all() {
        List<EqualValue> values = new ArrayList<>();
        try (InputStream file = EqualValue.class.getResourceAsStream("/equal-data.txt")) {
            Stream.of(new String(file.readAllBytes(), StandardCharsets.UTF_8).split("\n\n")).skip(1).forEach(section -> {
                List<String> lines = section.lines().toList();
                List<String> head = List.of(lines.getFirst().split(" "));
                for (String size : head.subList(2, head.size())) {
                    values.add(new EqualValue(head.get(0) + "-" + size, Group.valueOf(head.get(1)),
                            Integer.parseInt(size.replace("!", "")), !size.endsWith("!"), lines));
                }
            });
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return values;
    }

    /** The requests of the lines that begin with a word. */
    List<String> requests(String kind, Random random) {
        List<String> requests = new ArrayList<>();
        lines.stream().map(line -> line.split(" +", 3)).filter(words -> words[0].equals(kind)).forEach(words -> {
            int times = words[1].equals("n") ? size : Integer.parseInt(words[1]);
            IntStream.range(0, times).forEach(i -> requests.addAll(List.of(fill(words[2], i, random).split("; "))));
        });
        return requests;
    }

    private String fill(String template, int index, Random random) {
        return VARIABLE.matcher(template).replaceAll(variable -> switch (variable.group()) {
            case "#" -> Integer.toString(1000 + index);
            case "?" -> Integer.toString(1000 + random.nextInt(size));
            case "^" -> "x".repeat(60);
            default -> {
                String[] choices = variable.group(1).split("\\|", -1);
                yield Matcher.quoteReplacement(fill(choices[random.nextInt(choices.length)], index, random));
            }
        });
    }

    /** Requests for all writes or all reads of the type. They come from the synopsis, so a new command is tested, too. */
    List<String> fromSyntax(boolean writes, Random random) {
        RequestsFromSyntax requests = new RequestsFromSyntax(random.nextLong()).withRightCounts();
        List<String> keys = Stream.of(Group.values()).map(each -> each.name().toLowerCase(Locale.ROOT)).toList();
        String anyKey = "(?<= )(" + String.join("|", keys) + ")(?= |$)";
        return DataCommands.FAMILIES.stream().flatMap(List::stream)
                .flatMap(command -> command.subcommands().isEmpty() ? Stream.of(command) : command.subcommands().stream())
                .filter(command -> command.group() == group && command.is(CommandFlag.WRITE) == writes && !command.is(CommandFlag.BLOCKING))
                .flatMap(command -> Stream.generate(() -> requests.next(command)).limit(REQUESTS_PER_COMMAND))
                .filter(request -> !INCOMPARABLE.matcher(request + " ").find())
                // the largest numbers would create values of gigabytes
                .map(request -> request.replaceAll(anyKey, "%").replace(" other", " %other").replace("4294967295", "70000"))
                .toList();
    }

    @Override
    public String toString() {
        return name;
    }
}

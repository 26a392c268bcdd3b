package io.granary.slots.transcript;

import io.granary.resp.Frame;
import io.granary.slots.command.Command;
import io.granary.slots.command.CommandFlag;
import io.granary.slots.command.SlotCall;
import io.granary.slots.kit.Connection;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Random;
import java.util.Set;
import java.util.stream.Stream;

/** Random requests for the commands on data that Granary and another server have in common. They never wait. */
public final class SharedCommands {

    private static final List<String> KEYS = List.of(
            "string", "bitmap", "hyperloglog", "generic", "hash", "list", "set", "sorted_set", "geo", "stream", "array",
            "vector_set", "other");
    private static final List<String> QUESTIONS = List.of(
            "TYPE %s", "PEXPIRETIME %s", "GET %s", "LRANGE %s 0 -1", "SMEMBERS %s", "HGETALL %s", "HPEXPIRETIME %s FIELDS 4 a b c d",
            "ZRANGE %s 0 -1 WITHSCORES", "XRANGE %s - +", "XPENDING %s a", "XPENDING %s b", "ARSCAN %s 0 99999", "VCARD %s",
            "VGETATTR %s a");

    /** Commands after which keys or fields could expire while a test runs. */
    private static final Set<String> BRIEF = Set.of("EXPIRE", "HEXPIRE", "HPEXPIRE", "PEXPIRE", "PSETEX", "SETEX");

    /**
     * Options with the same effect, or with which a server waits, and an offset with which strings would have 512 MB. And Redis 8.8 sends
     * two replies to SET with GET and an invalid digest, and crashes at a VRANDMEMBER with the lowest count.
     */
    private static final List<String> AVOIDED = List.of(" EX ", " PX ", " BLOCK ", " 4294967295", " IFDEQ ", " IFDNE ");

    private final List<Command<SlotCall>> commands;
    private final List<String> questions;

    private SharedCommands(List<Command<SlotCall>> commands, List<String> questions) {
        this.commands = commands;
        this.questions = questions;
    }

    /** @param skipped commands that the test does not want, in capital letters */
    public static SharedCommands with(List<List<Command<SlotCall>>> families, Connection other, Set<String> skipped) {
        return new SharedCommands(families.stream().flatMap(List::stream)
                .filter(command -> !command.is(CommandFlag.BLOCKING) && !BRIEF.contains(name(command)) && !skipped.contains(name(command)))
                .filter(command -> isKnown(other, command.fullName())).toList(),
                QUESTIONS.stream().filter(question -> isKnown(other, question.split(" ")[0])).toList());
    }

    private static String name(Command<?> command) {
        return command.fullName().toUpperCase(Locale.ROOT).replace('|', ' ');
    }

    private static boolean isKnown(Connection server, String command) {
        return !(server.ask("COMMAND", "INFO", command).items().getFirst() instanceof Frame.Null);
    }

    /** Requests that create the keys, and some for random commands; the same ones from the same seed. */
    public List<String> requests(long seed, int count) {
        Random random = new Random(seed);
        RequestsFromSyntax requests = new RequestsFromSyntax(seed);
        List<String> all = new ArrayList<>(RequestsFromSyntax.DATA);
        Stream.generate(() -> requests.next(commands.get(random.nextInt(commands.size()))))
                .filter(request -> AVOIDED.stream().noneMatch(request::contains) && !request.matches("vrandmember .* " + Long.MIN_VALUE))
                .limit(count).forEach(all::add);
        return all;
    }

    /** Requests whose replies show all data that the other ones can have left. */
    public List<String> questions() {
        return KEYS.stream().flatMap(key -> questions.stream().map(question -> question.formatted(key))).toList();
    }
}

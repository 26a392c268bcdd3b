package io.granary.node.conformance;

import io.granary.slots.kit.CommandLine;
import io.granary.slots.transcript.RandomCommands;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.stream.Collectors;

/** Random Lua statements that call commands, and scripts that consist of them. The same seed gives the same statements. */
final class RandomCallingScripts {

    /** Converts a reply to text with all its parts, in the order of {@code pairs}. */
    private static final String PROLOGUE = """
            local r = {}
            local function shown(value)
                if type(value) ~= 'table' then return type(value) .. ' ' .. tostring(value) end
                local parts = {}
                for name, part in pairs(value) do parts[#parts + 1] = tostring(name) .. '=' .. shown(part) end
                return '{' .. table.concat(parts, ', ') .. '}'
            end
            """;

    private final Random random;
    private final RandomCommands commands;

    RandomCallingScripts(long seed) {
        random = new Random(seed);
        commands = new RandomCommands(seed);
    }

    /** A script that runs these statements and returns their collected replies. */
    static String script(List<String> statements) {
        return PROLOGUE + String.join("\n", statements) + "\nreturn r";
    }

    List<String> next(int count) {
        List<String> statements = new ArrayList<>();
        while (statements.size() < count) {
            statements.add(next());
        }
        return statements;
    }

    private String next() {
        return switch (random.nextInt(12)) {
            case 0, 1, 2, 3 -> "r[#r + 1] = " + call("pcall");
            case 4, 5, 6 -> "r[#r + 1] = shown(" + call("pcall") + ")";
            case 7 -> "if redis.call('EXISTS', 'a') == 1 then " + call("pcall") + " else " + call("pcall") + " end";
            case 8 -> "for i = 1, " + (1 + random.nextInt(4)) + " do r[#r + 1] = " + call("pcall") + " end";
            case 9 -> "r[#r + 1] = select(2, pcall(cjson.encode, " + call("pcall") + "))";
            case 10 -> "redis.setresp(" + (2 + random.nextInt(2)) + ")";
            default -> random.nextInt(4) == 0 ? "r[#r + 1] = " + call("call") : "r[#r + 1] = select(2, pcall(function() return "
                    + call("call") + " end))";
        };
    }

    private String call(String function) {
        String request = commands.next(1).getFirst();
        while (request.startsWith("KEYS ")) {
            // each server returns the keys in a different order
            request = commands.next(1).getFirst();
        }
        return CommandLine.split(request).stream().map(RandomCallingScripts::literal)
                .collect(Collectors.joining(", ", "redis." + function + "(", ")"));
    }

    private static String literal(byte[] text) {
        StringBuilder literal = new StringBuilder("'");
        for (byte each : text) {
            boolean plain = each >= ' ' && each < 0x7f && each != '\'' && each != '\\';
            literal.append(plain ? Character.toString(each) : String.format("\\%03d", each & 0xff));
        }
        return literal.append('\'').toString();
    }
}

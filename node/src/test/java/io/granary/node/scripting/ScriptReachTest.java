package io.granary.node.scripting;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.lua.LuaString;
import io.granary.modules.DataCommands;
import io.granary.node.dispatch.NodeCall;
import io.granary.slots.command.CommandTable;
import io.granary.slots.command.Requests;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Which scripts run in parallel with all others. */
class ScriptReachTest {

    private static final CommandTable<NodeCall> TABLE = new CommandTable<>(DataCommands.FAMILIES);

    private static boolean mayLeaveSlot(String text, String key) {
        Script script = Script.of("name", LuaString.of(text), new ScriptMemory());
        return script.reach().mayLeaveSlot(Requests.of("EVAL", text, "1", key), 1, script.flags(), TABLE);
    }

    @ParameterizedTest
    @ValueSource(strings = {
        "if redis.call('get', KEYS[1]) == ARGV[1] then return server.pcall('DEL', KEYS[1]) end return redis.error_reply('KEYS')",
        "local call, key = redis.call, KEYS[1] local function add(n) call('INCRBY', key, n) end add(1)",
        "for i = 1, #KEYS do redis.call('RPUSH', KEYS[i], unpack(ARGV)) end",
        "for _, key in ipairs(KEYS) do redis.call('OBJECT', 'ENCODING', key) end",
        "return redis.call('DEL', unpack(KEYS))",
        "local job = KEYS[1] .. ':' .. ARGV[1] return redis.call('GET', job .. ':lock')",
        "#!lua\nreturn redis.call('GET', ARGV[1])"})
    void anOrdinaryScriptStaysInItsSlot(String text) {
        assertThat(mayLeaveSlot(text, "{tag}")).isFalse();
    }

    @ParameterizedTest
    @ValueSource(strings = {
        "redis.call('GET', ARGV[1])", "redis.call('GET', 'a' .. KEYS[1])", "redis.call('ZUNION', 1, 'a')",
        "redis.call('OBJECT', 'FREQ', 'a')", "#!lua flags=allow-cross-slot-keys\nredis.call('GET', 'a')", "#!lua\nredis.call('dbsize')",
        "#!lua\nredis.call(ARGV[1], KEYS[1])", "KEYS[1] = 'a' redis.call('GET', KEYS[1])",
        "local all = KEYS table.insert(all, 'a') redis.call('GET', KEYS[2])",
        "local _, all = ipairs(KEYS) all[1] = 'a' redis.call('GET', KEYS[1])", "for i in pairs(KEYS) do redis.call('GET', i) end",
        "local key = KEYS[1] for i = 1, 2 do redis.call('GET', key) key = 'a' end", "local KEYS = ARGV redis.call('GET', KEYS[1])",
        "pcall(redis.call, 'KEYS', '*')", "local t = {redis} t[1].call('KEYS', '*')", "redis[ARGV[1]]('KEYS', '*')",
        "(nil or redis.call)('KEYS', '*')", "repeat local call = redis.call until call('KEYS', '*')", "_G['redis'].call('KEYS', '*')",
        "loadstring(ARGV[1])()", "redis.call('GET', KEYS[1] .. setmetatable({}, {__concat = function() return 'a' end}))"})
    void noWayOutOfTheSlotIsOverlooked(String text) {
        assertThat(mayLeaveSlot(text, "{tag}")).isTrue();
    }

    @Test
    void aSuffixChangesTheSlotOfAKeyWithoutTag() {
        assertThat(mayLeaveSlot("redis.call('GET', KEYS[1] .. 'x')", "{}key")).isTrue();
        assertThat(mayLeaveSlot("redis.call('GET', KEYS[1])", "{}key")).isFalse();
    }
}

package io.granary.lua.library.cjson;

import io.granary.lua.Call;
import io.granary.lua.LightUserdata;
import io.granary.lua.LuaString;
import io.granary.lua.LuaTable;
import io.granary.lua.Results;
import io.granary.lua.library.LibraryTable;
import io.granary.lua.library.cjson.JsonSettings.InvalidNumbers;
import java.util.List;

/** The functions of {@code cjson}. */
public final class JsonLibrary {

    private static final List<String> SWITCH = List.of("off", "on");
    private static final List<String> INVALID_NUMBERS = List.of("off", "on", "null");

    /** The approximate size of a copy of the library in bytes. */
    private static final int TABLE_BYTES = 1500;

    private final JsonSettings settings;

    private JsonLibrary(JsonSettings settings) {
        this.settings = settings;
    }

    /** Creates a table with the functions. They use these settings, and scripts can change the settings through them. */
    public static LuaTable table(JsonSettings settings) {
        JsonLibrary library = new JsonLibrary(settings);
        LibraryTable functions = new LibraryTable(0);
        functions.add("encode", library::encode);
        functions.add("decode", library::decode);
        functions.add("decode_array_with_array_mt", library::markArrays);
        functions.add("encode_sparse_array", library::encodeSparseArray);
        functions.add("encode_max_depth", library::encodeMaxDepth);
        functions.add("decode_max_depth", library::decodeMaxDepth);
        functions.add("encode_number_precision", library::encodeNumberPrecision);
        functions.add("encode_keep_buffer", library::encodeKeepBuffer);
        functions.add("encode_invalid_numbers", library::encodeInvalidNumbers);
        functions.add("decode_invalid_numbers", library::decodeInvalidNumbers);
        functions.add("new", JsonLibrary::copy);
        LuaTable table = functions.table();
        table.set("null", LightUserdata.NULL);
        table.set("_NAME", LuaString.of("cjson"));
        table.set("_VERSION", LuaString.of("2.1.0"));
        return table;
    }

    private static Object copy(Call call) {
        call.state.reserve(TABLE_BYTES);
        return table(new JsonSettings());
    }

    private Object encode(Call call) {
        requireOneArgument(call);
        return new JsonEncoder(call, settings).encode(call.get(1));
    }

    private Object decode(Call call) {
        requireOneArgument(call);
        return new JsonDecoder(call, settings).decode();
    }

    private static void requireOneArgument(Call call) {
        if (call.count() != 1) {
            throw call.badArgument(1, "expected 1 argument");
        }
    }

    // -- settings: each function changes a setting if it gets an argument, and returns the present value

    private Object markArrays(Call call) {
        limitArguments(call, 1);
        settings.markArrays = choice(call, SWITCH, settings.markArrays ? 1 : 0) == 1;
        return settings.markArrays;
    }

    private Object encodeSparseArray(Call call) {
        limitArguments(call, 3);
        settings.sparseConvert = choice(call, SWITCH, settings.sparseConvert ? 1 : 0) == 1;
        settings.sparseRatio = integer(call, 2, settings.sparseRatio, 0, Integer.MAX_VALUE);
        settings.sparseSafe = integer(call, 3, settings.sparseSafe, 0, Integer.MAX_VALUE);
        return Results.of(settings.sparseConvert, (double) settings.sparseRatio, (double) settings.sparseSafe);
    }

    private Object encodeMaxDepth(Call call) {
        limitArguments(call, 1);
        settings.encodeMaxDepth = integer(call, 1, settings.encodeMaxDepth, 1, Integer.MAX_VALUE);
        return (double) settings.encodeMaxDepth;
    }

    private Object decodeMaxDepth(Call call) {
        limitArguments(call, 1);
        settings.decodeMaxDepth = integer(call, 1, settings.decodeMaxDepth, 1, Integer.MAX_VALUE);
        return (double) settings.decodeMaxDepth;
    }

    private Object encodeNumberPrecision(Call call) {
        limitArguments(call, 1);
        settings.precision = integer(call, 1, settings.precision, 1, JsonSettings.PRECISION_MAX);
        return (double) settings.precision;
    }

    private Object encodeKeepBuffer(Call call) {
        limitArguments(call, 1);
        settings.keepBuffer = choice(call, SWITCH, settings.keepBuffer ? 1 : 0) == 1;
        return settings.keepBuffer;
    }

    private Object encodeInvalidNumbers(Call call) {
        limitArguments(call, 1);
        int chosen = choice(call, INVALID_NUMBERS, settings.encodeInvalidNumbers.ordinal());
        settings.encodeInvalidNumbers = InvalidNumbers.values()[chosen];
        return settings.encodeInvalidNumbers == InvalidNumbers.NULL ? LuaString.of(INVALID_NUMBERS.get(chosen)) : chosen == 1;
    }

    private Object decodeInvalidNumbers(Call call) {
        limitArguments(call, 1);
        settings.decodeInvalidNumbers = choice(call, SWITCH, settings.decodeInvalidNumbers ? 1 : 0) == 1;
        return settings.decodeInvalidNumbers;
    }

    private static void limitArguments(Call call, int most) {
        if (call.count() > most) {
            throw call.badArgument(most + 1, "found too many arguments");
        }
    }

    /** An integer argument within a range, or the present value {@code set} if the argument is nil. */
    private static int integer(Call call, int number, int set, int least, int most) {
        int value = call.index(number, set);
        if (value < least || value > most) {
            throw call.badArgument(1, "expected integer between " + least + " and " + most);
        }
        return value;
    }

    /**
     * The first argument as the index of one of several words. The values false and true stand for the first two words. If the
     * argument is nil, the result is the present value {@code set}.
     */
    private static int choice(Call call, List<String> words, int set) {
        if (call.isNil(1)) {
            return set;
        }
        if (call.get(1) instanceof Boolean on) {
            return on ? 1 : 0;
        }
        String word = call.string(1).upToZero();
        if (!words.contains(word)) {
            throw call.badArgument(1, "invalid option '" + word + "'");
        }
        return words.indexOf(word);
    }
}

package io.granary.slots.hash;

import io.granary.slots.command.CommandException;
import io.granary.slots.command.ElementExpiry;
import io.granary.slots.command.Errors;
import io.granary.slots.command.ExpiryConditions;
import io.granary.slots.command.SlotCall;
import org.jspecify.annotations.Nullable;

/** The arguments of HGETEX or HSETEX behind the key. They may come in any order. As in Valkey, an option may be repeated. */
final class FieldOptions {

    private static final CommandException NO_FIELDS = Errors.err("missing FIELDS argument");
    private static final CommandException SECOND_FIELDS = Errors.err("FIELDS keyword specified multiple times");
    private static final CommandException WRONG_NUMBER = Errors.err("invalid number of fields");
    private static final CommandException CONDITIONS = Errors.err("Only one of FXX or FNX arguments can be specified");
    private static final CommandException KEY_CONDITIONS = Errors.err("Only one of XX or NX arguments can be specified");

    private final SlotCall call;
    private @Nullable FieldArguments fields;
    private FieldExpiryOption expiry = FieldExpiryOption.NONE;
    private @Nullable String expiryOption;
    private @Nullable String ofKey;
    private @Nullable String ofFields;

    private FieldOptions(SlotCall call) {
        this.call = call;
    }

    static FieldOptions ofHgetex(SlotCall call) {
        FieldOptions options = new FieldOptions(call);
        for (int arg = 2; arg < call.argc(); ) {
            arg = options.fieldsOrExpiry(arg, 1, "PERSIST");
        }
        return options;
    }

    static FieldOptions ofHsetex(SlotCall call) {
        FieldOptions options = new FieldOptions(call);
        for (int arg = 2; arg < call.argc(); ) {
            if (call.is(arg, "NX") || call.is(arg, "XX")) {
                options.ofKey = single(options.ofKey, call.is(arg, "NX") ? "NX" : "XX", KEY_CONDITIONS);
                arg++;
            } else if (call.is(arg, "FNX") || call.is(arg, "FXX")) {
                options.ofFields = single(options.ofFields, call.is(arg, "FNX") ? "FNX" : "FXX", CONDITIONS);
                arg++;
            } else {
                arg = options.fieldsOrExpiry(arg, 2, "KEEPTTL");
            }
        }
        return options;
    }

    private static String single(@Nullable String before, String word, CommandException refusal) {
        if (before != null && !before.equals(word)) {
            throw refusal;
        }
        return word;
    }

    /** Reads the fields or the expiry that begin at an argument. Returns the argument behind them. */
    private int fieldsOrExpiry(int arg, int step, String word) {
        if (call.is(arg, "FIELDS")) {
            if (fields != null) {
                throw SECOND_FIELDS;
            }
            fields = new FieldArguments(arg + 2, ExpiryConditions.elements(call, arg + 1, step, WRONG_NUMBER), step);
            return fields.end();
        }
        boolean isWord = call.is(arg, word);
        if (!isWord && !ElementExpiry.isOption(call, arg)) {
            throw Errors.err("unknown argument: " + Errors.text(call.request(), arg));
        }
        String option = call.request().toText(arg);
        if (expiry.given() && !option.equalsIgnoreCase(expiryOption)) {
            throw Errors.err("Only one of EX, PX, EXAT, PXAT or " + word + " arguments can be specified");
        }
        expiryOption = option;
        expiry = new FieldExpiryOption(true, isWord, isWord ? HashValue.NO_EXPIRY : ElementExpiry.ofOption(call, arg));
        return arg + (isWord ? 1 : 2);
    }

    FieldArguments fields() {
        if (fields == null) {
            throw NO_FIELDS;
        }
        return fields;
    }

    FieldExpiryOption expiry() {
        return expiry;
    }

    /** Whether the condition on the key (NX, XX) allows the change. */
    boolean allowsKey(boolean exists) {
        return ofKey == null || exists == ofKey.equals("XX");
    }

    /** The condition on the fields: FNX, FXX or null. */
    @Nullable String ofFields() {
        return ofFields;
    }
}

package io.granary.slots.hash;

import static io.granary.slots.command.CommandFlag.DENYOOM;
import static io.granary.slots.command.CommandFlag.FAST;
import static io.granary.slots.command.CommandFlag.WRITE;
import static io.granary.slots.command.KeyFlag.ACCESS;
import static io.granary.slots.command.KeyFlag.DELETE;
import static io.granary.slots.command.KeyFlag.RW;
import static io.granary.slots.command.KeyFlag.UPDATE;

import io.granary.resp.Request;
import io.granary.slots.command.Command;
import io.granary.slots.command.Effects;
import io.granary.slots.command.Group;
import io.granary.slots.command.SlotCall;
import io.granary.slots.members.MemberFamily;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * HGETDEL, HGETEX and HSETEX of Redis 8. In one step, they read or set fields, and change their expiry or remove them. If memory runs out,
 * they report and replicate what they have done with the first fields.
 */
public final class FieldOptionCommands {

    private static final String COMPLEXITY = "O(N) where N is the number of specified fields";

    public static final List<Command<SlotCall>> TABLE = Command.family(
            Group.HASH,
        Command.of("HGETDEL", "key FIELDS <numfields field [field ...]>", FieldOptionCommands::hgetdel)
                .doc("8.0.0", COMPLEXITY, "Returns the values of fields and removes them.")
                .flags(WRITE, FAST)
                .keys(RW, ACCESS, DELETE),
        Command.of("HGETEX",
                "key [EX seconds | PX milliseconds | EXAT unix-time-seconds | PXAT unix-time-milliseconds | PERSIST] "
                        + "FIELDS <numfields field [field ...]>", FieldOptionCommands::hgetex)
                .doc("8.0.0", COMPLEXITY, "Returns the values of fields and sets or removes their expiry.")
                .flags(WRITE, FAST)
                .keys(RW, ACCESS, UPDATE),
        Command.of("HSETEX",
                "key [NX | XX] [FNX | FXX] [EX seconds | PX milliseconds | EXAT unix-time-seconds | PXAT unix-time-milliseconds | "
                        + "KEEPTTL] FIELDS <numfields field value [field value ...]>", FieldOptionCommands::hsetex)
                .doc("8.0.0", "O(N) where N is the number of fields being set.", "Sets fields and their expiry.")
                .flags(WRITE, DENYOOM, FAST)
                .keys(RW, UPDATE)
                .history("9.1.0", "Added the `NX` and `XX` options of Valkey."));

    private FieldOptionCommands() {}

    private static void hgetdel(SlotCall call) {
        HashValue hash = HashValue.toWrite(call, 1);
        FieldArguments fields = FieldArguments.of(call);
        if (hash != null) {
            LiveFields.removeExpired(call, hash, fields);
        }
        Request request = call.request();
        call.reply().array(fields.count());
        int done = 0;
        try {
            for (; done < fields.count(); done++) {
                int arg = fields.field(done);
                replyValue(call, hash, arg);
                if (hash != null && hash.size() > 0 && hash.remove(request.bytes(), request.offset(arg), request.length(arg))) {
                    call.field(arg);
                    call.changedMany(1);
                }
            }
        } finally {
            if (hash != null) {
                reportRemoved(call, hash, fields.first(done));
            }
        }
    }

    private static void reportRemoved(SlotCall call, HashValue hash, FieldArguments fields) {
        if (call.changes() > 0) {
            call.alsoChanged(call.store(), 1, "hdel");
            if (call.recording()) {
                call.rewrite(2 + fields.count()).arg("HDEL").arg(call.request(), 1).args(call.request(), fields.first(), fields.end());
            }
        }
        MemberFamily.removeIfEmpty(call, 1, hash);
    }

    /** Replies the value of a field. A hash whose last field has been removed has no more values. */
    private static void replyValue(SlotCall call, @Nullable HashValue hash, int arg) {
        if (hash == null || hash.size() == 0) {
            call.reply().nullBulk();
        } else {
            HashCommands.replyValue(call, hash, arg);
        }
    }

    private static void hgetex(SlotCall call) {
        HashValue hash = HashValue.toWrite(call, 1);
        FieldOptions options = FieldOptions.ofHgetex(call);
        FieldExpiryOption option = options.expiry();
        FieldArguments fields = options.fields();
        if (hash != null) {
            LiveFields.removeExpired(call, hash, fields);
        }
        call.reply().array(fields.count());
        if (hash != null && hash.size() > 0 && option.given()) {
            hash.addExpiries();
        }
        int done = 0;
        try {
            for (; done < fields.count(); done++) {
                replyValue(call, hash, fields.field(done));
                if (hash != null && hash.size() > 0 && option.given()) {
                    change(call, hash, option, fields.field(done));
                }
            }
        } finally {
            if (hash != null) {
                reportExpiries(call, hash, option, fields.first(done));
            }
        }
    }

    private static void reportExpiries(SlotCall call, HashValue hash, FieldExpiryOption option, FieldArguments fields) {
        if (call.changes() > 0) {
            call.alsoChanged(call.store(), 1, option.isPast(call) ? "hdel" : option.word() ? "hpersist" : "hexpire");
            repeatExpiry(call, option, fields);
        }
        MemberFamily.removeIfEmpty(call, 1, hash);
    }

    /** Gives a field the expiry of HGETEX, or removes the field if the expiry has passed. */
    private static void change(SlotCall call, HashValue hash, FieldExpiryOption option, int arg) {
        Request request = call.request();
        if (!hash.find(request.bytes(), request.offset(arg), request.length(arg))) {
            return;
        }
        if (option.isPast(call)) {
            hash.remove(request.bytes(), request.offset(arg), request.length(arg));
        } else if (hash.expiryMs() != option.expiryMs()) {
            hash.expire(request.bytes(), request.offset(arg), request.length(arg), option.expiryMs(), call.settings().limits());
        } else {
            return;
        }
        call.field(arg);
        call.changedMany(1);
    }

    /** Replicates the new expiries with the commands of Redis 7.4. */
    private static void repeatExpiry(SlotCall call, FieldExpiryOption option, FieldArguments fields) {
        if (!call.recording()) {
            return;
        }
        Effects effects;
        if (option.isPast(call)) {
            effects = call.rewrite(2 + fields.count()).arg("HDEL").arg(call.request(), 1);
        } else if (option.word()) {
            effects = call.rewrite(4 + fields.count()).arg("HPERSIST").arg(call.request(), 1).arg("FIELDS")
                    .arg(fields.count());
        } else {
            effects = call.rewrite(5 + fields.count()).arg("HPEXPIREAT").arg(call.request(), 1).arg(option.expiryMs())
                    .arg("FIELDS").arg(fields.count());
        }
        for (int i = 0; i < fields.count(); i++) {
            effects.arg(call.request(), fields.field(i));
        }
    }

    private static void hsetex(SlotCall call) {
        FieldOptions options = FieldOptions.ofHsetex(call);
        FieldExpiryOption option = options.expiry();
        FieldArguments fields = options.fields();
        String condition = options.ofFields();
        HashValue found = HashValue.toWrite(call, 1);
        if (found != null && (condition != null || option.word())) {
            LiveFields.removeExpired(call, found, fields);
        }
        if (!options.allowsKey(found != null && found.size() > 0)
                || (condition != null && !allAre(call, found, fields, condition.equals("FXX")))) {
            if (found != null) {
                MemberFamily.removeIfEmpty(call, 1, found);
            }
            call.reply().integer(0);
            return;
        }
        HashValue hash = found != null ? found : HashValue.toWriteOrCreate(call, 1);
        int done = 0;
        try {
            hash.expect(fields.count(), HashCommands.longest(call.request(), fields.first()), call.settings().limits());
            if (option.hasTime()) {
                hash.addExpiries();
            }
            for (; done < fields.count(); done++) {
                set(call, hash, option, fields.field(done));
            }
        } finally {
            if (done == 0) {
                hash.removeIfLeftEmpty(call, found == null);
            } else {
                reportSet(call, hash, option, fields.first(done));
            }
        }
        call.reply().integer(1);
    }

    private static void reportSet(SlotCall call, HashValue hash, FieldExpiryOption option, FieldArguments fields) {
        note(call, fields);
        call.alsoChanged(call.store(), 1, "hset");
        if (option.hasTime()) {
            note(call, fields);
            call.alsoChanged(call.store(), 1, option.isPast(call) ? "hdel" : "hexpire");
        }
        if (call.recording()) {
            repeatSet(call, option, fields);
        }
        MemberFamily.removeIfEmpty(call, 1, hash);
    }

    private static void note(SlotCall call, FieldArguments fields) {
        for (int i = 0; i < fields.count(); i++) {
            call.field(fields.field(i));
        }
    }

    private static boolean allAre(SlotCall call, @Nullable HashValue hash, FieldArguments fields, boolean present) {
        for (int i = 0; i < fields.count(); i++) {
            boolean found = hash != null && MemberFamily.findLive(call, hash, fields.field(i));
            if (found != present) {
                return false;
            }
        }
        return true;
    }

    private static void set(SlotCall call, HashValue hash, FieldExpiryOption option, int arg) {
        Request request = call.request();
        long expiryMs = option.expiryMs();
        if (option.word()) {
            boolean found = hash.find(request.bytes(), request.offset(arg), request.length(arg));
            expiryMs = found ? hash.expiryMs() : HashValue.NO_EXPIRY;
        }
        if (option.isPast(call)) {
            hash.remove(request.bytes(), request.offset(arg), request.length(arg));
        } else {
            HashCommands.put(call, hash, arg, arg + 1, expiryMs);
        }
        call.changedMany(1);
    }

    private static void repeatSet(SlotCall call, FieldExpiryOption option, FieldArguments fields) {
        if (option.word()) {
            repeatWithExpiries(call, fields);
            return;
        }
        if (!option.isPast(call)) {
            call.rewrite(2 + (2 * fields.count())).arg("HSET").arg(call.request(), 1).args(call.request(), fields.first(), fields.end());
        }
        if (option.given()) {
            repeatExpiry(call, option, fields);
        }
    }

    /** HSET would remove the expiries on replicas. So each field is replicated separately, with its expiry. */
    private static void repeatWithExpiries(SlotCall call, FieldArguments fields) {
        HashValue hash = HashValue.toWrite(call, 1);
        Request request = call.request();
        for (int i = 0; hash != null && i < fields.count(); i++) {
            int arg = fields.field(i);
            call.rewrite(4).arg("HSET").arg(request, 1).arg(request, arg).arg(request, arg + 1);
            if (hash.find(request.bytes(), request.offset(arg), request.length(arg))
                    && hash.expiryMs() != HashValue.NO_EXPIRY) {
                call.rewrite(6).arg("HPEXPIREAT").arg(request, 1).arg(hash.expiryMs()).arg("FIELDS").arg(1).arg(request, arg);
            }
        }
    }
}

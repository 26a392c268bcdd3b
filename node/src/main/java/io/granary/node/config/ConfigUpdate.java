package io.granary.node.config;

import java.util.ArrayList;
import java.util.List;

/**
 * Runs one CONFIG SET. First it finds all settings, then it assigns all values, then it calls the listeners of the changed
 * settings. If any step refuses a value, all values are restored. The client gets the first error in this order.
 */
final class ConfigUpdate {
    private final Configuration configuration;
    private final List<String> words;
    private final boolean guardedAllowed;
    private final List<Change> changes = new ArrayList<>();
    private final List<Setting> atSoftDefault = new ArrayList<>();
    private final List<ChangeListener> called = new ArrayList<>();

    /** @param name in lower case; it may be an alias */
    private record Change(String name, Setting setting, String before, String value) {}

    ConfigUpdate(Configuration configuration, List<String> words, boolean guardedAllowed) {
        this.configuration = configuration;
        this.words = words;
        this.guardedAllowed = guardedAllowed;
    }

    void run() throws BadValueException {
        for (int i = 0; i < words.size(); i += 2) {
            changes.add(change(words.get(i), words.get(i + 1)));
        }
        for (Change change : changes) {
            try {
                assign(change.setting(), change.value());
            } catch (BadValueException refused) {
                restore();
                throw failed(change.name(), String.valueOf(refused.getMessage()));
            }
        }
        String contradiction = configuration.contradiction(changes.stream().map(Change::name).toList());
        if (contradiction != null) {
            restore();
            throw failed(changes.getFirst().name(), contradiction);
        }
        changes.stream().map(Change::setting).filter(Setting::isAtSoftDefault).forEach(atSoftDefault::add);
        atSoftDefault.forEach(Setting::markChosen);
        for (Change change : changes) {
            Setting setting = change.setting();
            if (setting.directive().isReloaded() || atSoftDefault.contains(setting) || !setting.raw().equals(change.before())) {
                call(setting, change.name());
            }
        }
        changes.forEach(change -> change.setting().changedFrom(change.before()));
    }

    private Change change(String asked, String value) throws BadValueException {
        String name = Latin1.lower(asked);
        Setting setting = configuration.find(name);
        if (setting == null) {
            throw new BadValueException("Unknown option or number of arguments for CONFIG SET - '" + asked + "'");
        }
        Directive directive = setting.directive();
        if (directive.isFixed()) {
            throw failed(asked, "can't set immutable config");
        }
        if (directive.isGuarded() && !guardedAllowed) {
            throw failed(asked, "can't set protected config");
        }
        if (changes.stream().anyMatch(earlier -> earlier.name().equals(name))) {
            throw failed(asked, "duplicate parameter");
        }
        return new Change(name, setting, setting.raw(), value);
    }

    /** Gives a setting the value of a CONFIG SET. Calls no listeners. */
    static void assign(Setting setting, String value) throws BadValueException {
        ValueSyntax syntax = setting.directive().syntax();
        List<String> words = syntax.takesManyWords() ? syntax.words(value) : List.of(value);
        setting.assign(syntax.parse(words, syntax.linesAddUp() ? "" : setting.raw()));
    }

    private void call(Setting setting, String name) throws BadValueException {
        for (ChangeListener listener : setting.listeners()) {
            if (called.contains(listener)) {
                continue;
            }
            called.add(listener);
            try {
                listener.changed();
            } catch (BadValueException refused) {
                restore();
                callAgain();
                throw failed(name, String.valueOf(refused.getMessage()));
            }
        }
    }

    private void restore() {
        atSoftDefault.forEach(Setting::unmarkChosen);
        changes.forEach(change -> change.setting().assign(change.before()));
    }

    private void callAgain() {
        for (ChangeListener listener : called) {
            try {
                listener.changed();
            } catch (BadValueException _) {
                // This part has accepted the old value before. If it refuses the value now, it keeps its current state and has
                // logged the reason.
            }
        }
    }

    private static BadValueException failed(String name, String reason) {
        return new BadValueException("CONFIG SET failed (possibly related to argument '" + name + "') - " + reason);
    }
}

package io.granary.node.config;

import java.util.concurrent.CopyOnWriteArrayList;
import org.jspecify.annotations.Nullable;

/** The value of one directive on one node; read without a lock, written by CONFIG SET and the reader of the file. */
public abstract sealed class Setting permits LongSetting, BooleanSetting, ChoiceSetting, TextSetting {
    private final Directive directive;
    private final CopyOnWriteArrayList<ChangeListener> listeners = new CopyOnWriteArrayList<>();
    private volatile String raw = "";
    /** The value before the first change that CONFIG REWRITE has not saved; null without such a change. */
    private volatile @Nullable String saved;
    /** Whether the operator has set the value. Changed under the monitor of the configuration. */
    private volatile boolean chosen;

    Setting(Directive directive) {
        this.directive = directive;
    }

    public final Directive directive() {
        return directive;
    }

    public final String name() {
        return directive.name();
    }

    /** The value as text, one byte in each character. */
    public final String raw() {
        return raw;
    }

    /** The value as CONFIG GET shows it. */
    String shown() {
        return raw;
    }

    /**
     * Sets a listener that CONFIG SET calls after it has changed the value. A listener may belong to several directives. It is
     * then called once for a CONFIG SET that changes more than one of them.
     */
    public final void onChange(ChangeListener listener) {
        listeners.addIfAbsent(listener);
    }

    final Iterable<ChangeListener> listeners() {
        return listeners;
    }

    final void callListeners() throws BadValueException {
        for (ChangeListener listener : listeners) {
            listener.changed();
        }
    }

    /** Takes a value that the directive's syntax has produced. */
    final void assign(String value) {
        decode(value);
        raw = value;
    }

    /** Whether the operator has set the value. */
    public final boolean isChosen() {
        return chosen;
    }

    /** Whether setting even the present value would have an effect. */
    final boolean isAtSoftDefault() {
        return directive.hasSoftDefault() && !chosen;
    }

    /** Takes {@link #markChosen} back, after a refused CONFIG SET. */
    final void unmarkChosen() {
        chosen = false;
    }

    final void markChosen() {
        chosen = true;
    }

    /** Makes the node use this value unless the operator has set one. {@link #raw} stays as it is, and no listener is called. */
    final void replaceDefault(String value) {
        if (!chosen) {
            decode(value);
        }
    }

    /** Whether the value was set while the node ran, and CONFIG REWRITE has not saved it since. */
    final boolean isUnsaved() {
        return saved != null;
    }

    /** Whether the value was set while the node ran, and differs from the one that the node has started with or has saved. */
    final boolean differsFromSaved() {
        String before = saved;
        return before != null && !before.equals(raw);
    }

    /** Notes that the value was set while the node ran. */
    final void changedFrom(String before) {
        markChosen();
        if (saved == null) {
            saved = before;
        }
    }

    /** Notes that the file has the value. */
    final void markSaved() {
        saved = null;
    }

    abstract void decode(String value);
}

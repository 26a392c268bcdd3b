package io.granary.modules.search.index;

import io.granary.modules.search.expression.Expression;
import io.granary.modules.search.expression.Value;
import io.granary.modules.search.schema.Definition;
import io.granary.modules.search.schema.Field;
import io.granary.slots.command.CommandException;
import io.granary.slots.command.HeapRoom;
import java.util.ArrayList;
import java.util.List;

/** The FILTER of an index: an expression that decides whether a key belongs to it. */
final class KeyCondition {

    private static final String KEY = "__key";

    private final List<String> names = new ArrayList<>();
    private final List<Source> sources = new ArrayList<>();
    private final Expression expression;

    KeyCondition(String text, Definition definition) {
        expression = Expression.of(text, name -> {
            Field field = definition.field(name);
            names.add(name);
            sources.add(Source.of(field == null ? name : field.source(), definition.json()));
            return names.size() - 1;
        });
    }

    /** Whether the open key belongs to the index. As in Redis, it does if it lacks a field of the expression. */
    boolean holds(String key, KeyReader reader) {
        try {
            return expression.evaluate(field -> names.get(field).equals(KEY) ? Value.of(key) : reader.value(sources.get(field))).isTrue();
        } catch (CommandException failure) {
            HeapRoom.repeatIfCrowded(failure.text());
            return true;
        }
    }
}

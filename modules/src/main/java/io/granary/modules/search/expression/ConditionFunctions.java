package io.granary.modules.search.expression;

import java.util.List;

/** The functions that do not need the values of all their arguments. */
final class ConditionFunctions {

    static final List<Function> TABLE = List.of(
            new Function("exists", 1, 1, arguments -> new Term.Exists(arguments.getFirst())),
            new Function("case", 3, 3, arguments -> new Term.Case(arguments.get(0), arguments.get(1), arguments.get(2))));

    private ConditionFunctions() {}
}

package io.granary.node.scripting;

import io.granary.lua.LuaString;
import io.granary.lua.syntax.Expression;
import io.granary.lua.syntax.FunctionBody;
import io.granary.lua.syntax.LocalVariable;
import io.granary.lua.syntax.Statement;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Finds the commands that Lua code can call, and where their keys come from.
 *
 * <p>Globals and libraries are read-only, so code reaches {@code redis.call} and {@code KEYS} only by their names or by reflection. This
 * class follows them through local variables that are never assigned again. A value that goes anywhere else escapes. If {@code redis.call}
 * escapes, the code may call anything. If {@code KEYS} escapes, the code may change its elements.
 */
final class CallSites {

    private static final int DEPTH_MAX = 200;
    private static final Set<String> REFLECTION = Set.of("_G", "getfenv", "setfenv", "load", "loadstring");

    /** What is known of a value. */
    enum Origin { REDIS, REDIS_CALL, KEYS, UNPACK, ITERATION, KEY, KEY_WITH_SUFFIX, UNKNOWN }

    /** A call of a command, with the two arguments where its first key can be. */
    record Site(String command, Origin first, Origin second) {

        Origin argument(int position) {
            return position == 1 ? first : position == 2 ? second : Origin.UNKNOWN;
        }
    }

    private final Set<Site> sites = new HashSet<>();
    private final Map<LocalVariable, Origin> variables = new HashMap<>();
    private boolean hidesCalls;
    private boolean changesKeys;
    private int depth;

    private CallSites() {}

    /** The calls in the code, or null if it may make others. */
    static @Nullable Set<Site> of(FunctionBody code) {
        CallSites found = new CallSites();
        found.visit(code.statements());
        return found.hidesCalls ? null : found.sites.stream()
                .map(site -> found.changesKeys ? new Site(site.command(), Origin.UNKNOWN, Origin.UNKNOWN) : site)
                .collect(Collectors.toUnmodifiableSet());
    }

    // ---- statements ----

    private void visit(List<Statement> block) {
        block.forEach(this::visit);
    }

    private void visit(Statement statement) {
        switch (statement) {
            case Statement.Local local -> {
                for (int i = 0; i < local.values().size(); i++) {
                    declare(local.variables(), i, origin(local.values().get(i)));
                }
            }
            case Statement.LocalFunction function -> visit(function.body().statements());
            case Statement.Assignment assignment -> {
                assignment.targets().forEach(this::assign);
                escape(assignment.values());
            }
            case Statement.CallStatement call -> escape(call.call());
            case Statement.Do block -> visit(block.body());
            case Statement.While loop -> visit(loop.condition(), loop.body());
            case Statement.Repeat loop -> {
                // the condition sees the variables of the body
                visit(loop.body());
                escape(loop.condition());
            }
            case Statement.If choice -> {
                choice.branches().forEach(branch -> visit(branch.condition(), branch.body()));
                visit(choice.otherwise() == null ? List.of() : choice.otherwise());
            }
            case Statement.NumericFor loop -> {
                escape(List.of(loop.start(), loop.limit()));
                visit(loop.step(), loop.body());
            }
            case Statement.GenericFor loop -> {
                if (loop.values().size() == 1 && loop.values().getFirst() instanceof Expression.Call call
                        && passesKeys(call, Origin.ITERATION)) {
                    declare(loop.variables(), 1, Origin.KEY);
                } else {
                    escape(loop.values());
                }
                visit(loop.body());
            }
            case Statement.Return result -> escape(result.values());
            case Statement.Break _ -> { }
        }
    }

    private void visit(@Nullable Expression head, List<Statement> block) {
        escape(head);
        visit(block);
    }

    private void declare(List<LocalVariable> declared, int index, Origin value) {
        if (index < declared.size() && !declared.get(index).isReassigned()) {
            variables.put(declared.get(index), value);
        } else {
            escape(value);
        }
    }

    private void assign(Expression target) {
        escape(target instanceof Expression.Index field ? List.of(field.object(), field.key()) : List.of(target));
    }

    // ---- expressions ----

    private void escape(List<Expression> expressions) {
        expressions.forEach(this::escape);
    }

    private Origin escape(@Nullable Expression expression) {
        Origin value = expression == null ? Origin.UNKNOWN : origin(expression);
        escape(value);
        return value;
    }

    private void escape(Origin value) {
        hidesCalls |= value == Origin.REDIS || value == Origin.REDIS_CALL;
        changesKeys |= value == Origin.KEYS;
    }

    /** Visits an expression. A chain of operators can be deeper than the stack. */
    private Origin origin(Expression expression) {
        depth++;
        hidesCalls |= depth > DEPTH_MAX;
        Origin value = hidesCalls ? Origin.UNKNOWN : evaluate(expression);
        depth--;
        return value;
    }

    private Origin evaluate(Expression expression) {
        return switch (expression) {
            case Expression.Constant _, Expression.Vararg _ -> Origin.UNKNOWN;
            case Expression.Local _, Expression.Outer _, Expression.Global _ -> variable(expression);
            case Expression.Parenthesized inner -> origin(inner.inner());
            case Expression.Index index -> field(origin(index.object()), index.key());
            case Expression.Call call -> call(call);
            case Expression.Concatenation text -> {
                Origin prefix = escape(text.operands().getFirst());
                escape(text.operands().subList(1, text.operands().size()));
                yield prefix == Origin.KEY || prefix == Origin.KEY_WITH_SUFFIX ? Origin.KEY_WITH_SUFFIX : Origin.UNKNOWN;
            }
            case Expression.Function function -> {
                visit(function.body().statements());
                yield Origin.UNKNOWN;
            }
            case Expression.MethodCall call -> {
                escape(call.object());
                escape(call.arguments());
                yield Origin.UNKNOWN;
            }
            case Expression.Binary operation -> {
                escape(List.of(operation.left(), operation.right()));
                yield Origin.UNKNOWN;
            }
            case Expression.Unary operation -> {
                origin(operation.operand());
                yield Origin.UNKNOWN;
            }
            case Expression.Table table -> {
                for (Expression.Field field : table.fields()) {
                    escape(field.key());
                    escape(field.value());
                }
                yield Origin.UNKNOWN;
            }
        };
    }

    private Origin variable(Expression expression) {
        return switch (expression) {
            case Expression.Local local -> variables.getOrDefault(local.variable(), Origin.UNKNOWN);
            case Expression.Outer outer -> variables.getOrDefault(outer.variable(), Origin.UNKNOWN);
            case Expression.Global global -> global(global.name().toString());
            default -> Origin.UNKNOWN;
        };
    }

    private Origin global(String name) {
        hidesCalls |= REFLECTION.contains(name);
        // with the metamethod __concat, a key with a suffix can be any text
        changesKeys |= name.equals("setmetatable") || name.equals("getmetatable");
        return switch (name) {
            case "redis", "server" -> Origin.REDIS;
            case "KEYS" -> Origin.KEYS;
            case "unpack" -> Origin.UNPACK;
            case "ipairs", "pairs" -> Origin.ITERATION;
            default -> Origin.UNKNOWN;
        };
    }

    private Origin field(Origin table, Expression key) {
        escape(key);
        if (table == Origin.REDIS) {
            String name = text(key);
            return name == null || name.equals("call") || name.equals("pcall") ? Origin.REDIS_CALL : Origin.UNKNOWN;
        }
        return table == Origin.KEYS ? Origin.KEY : Origin.UNKNOWN;
    }

    private Origin call(Expression.Call call) {
        if (passesKeys(call, Origin.UNPACK)) {
            return Origin.KEY;
        }
        Origin function = origin(call.function());
        List<Origin> arguments = call.arguments().stream().map(this::escape).toList();
        String command = function == Origin.REDIS_CALL && !arguments.isEmpty() ? text(call.arguments().getFirst()) : null;
        if (command == null) {
            escape(function);
        } else {
            sites.add(new Site(command, arguments.size() > 1 ? arguments.get(1) : Origin.UNKNOWN,
                    arguments.size() > 2 ? arguments.get(2) : Origin.UNKNOWN));
        }
        return Origin.UNKNOWN;
    }

    /** Whether a call passes {@code KEYS} to such a function. If so, this method visits the further arguments. */
    private boolean passesKeys(Expression.Call call, Origin function) {
        List<Expression> arguments = call.arguments();
        if (variable(call.function()) != function || arguments.isEmpty() || variable(arguments.getFirst()) != Origin.KEYS) {
            return false;
        }
        escape(arguments.subList(1, arguments.size()));
        return true;
    }

    private static @Nullable String text(Expression expression) {
        return expression instanceof Expression.Constant(LuaString text) ? text.toString() : null;
    }
}

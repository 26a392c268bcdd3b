package io.granary.lua.syntax;

import io.granary.lua.Arithmetic;
import io.granary.lua.LuaString;
import java.util.ArrayList;
import java.util.List;

/**
 * Parses expressions.
 *
 * <p>Lua 5.1 generates code while it parses. It generates the code that reads a global or a field when the value is needed,
 * which may be a token or a line later. This code gets the line where the last token ended. This parser calls {@link #read} at
 * the places where Lua generates such code, so that errors have the same line.
 */
abstract class ExpressionParser {

    /** The maximum depth of nested expressions and blocks. */
    private static final int LEVELS_MAX = 200;

    final TokenReader tokens;
    FunctionScope scope;
    private int levels;

    ExpressionParser(TokenReader tokens, int levels) {
        this.tokens = tokens;
        this.levels = levels;
    }

    /** Parses the parameters and the block of a function. */
    abstract FunctionBody functionBody(boolean isMethod, int line);

    final void enterLevel() {
        levels++;
        if (levels > LEVELS_MAX) {
            throw tokens.errorWithoutToken("chunk has too many syntax levels");
        }
    }

    final void leaveLevel() {
        levels--;
    }

    final int levelsLeft() {
        return LEVELS_MAX - levels;
    }

    /** Marks the expression as a value that is needed now. See the class comment. */
    final Expression read(Expression expression) {
        return switch (expression) {
            case Expression.Global global when global.line() == 0 -> new Expression.Global(global.name(), tokens.lastLine());
            case Expression.Index index when index.line() == 0 ->
                    new Expression.Index(index.object(), index.key(), tokens.lastLine());
            case Expression.Constant(Double number) -> new Expression.Constant(scope.constant(number));
            default -> expression;
        };
    }

    final Expression expression() {
        return expression(0);
    }

    /** Parses an expression up to the first operator whose priority is not higher than {@code limit}. */
    private Expression expression(int limit) {
        enterLevel();
        Expression left;
        UnaryOperator unary = UnaryOperator.of(tokens.token());
        if (unary == null) {
            left = simpleExpression();
        } else {
            tokens.advance();
            left = unary(unary, expression(UnaryOperator.PRIORITY));
        }
        BinaryOperator operator = BinaryOperator.of(tokens.token());
        while (operator != null && operator.left > limit) {
            tokens.advance();
            left = isNumber(left) && (operator.isArithmetic() || operator == BinaryOperator.AND) ? left : read(left);
            left = binary(operator, left, expression(operator.right));
            operator = BinaryOperator.of(tokens.token());
        }
        leaveLevel();
        return left;
    }

    private static boolean isNumber(Expression expression) {
        return expression instanceof Expression.Constant constant && constant.value() instanceof Double;
    }

    private Expression unary(UnaryOperator operator, Expression operand) {
        if (operator == UnaryOperator.MINUS && operand instanceof Expression.Constant(Double number) && !number.isNaN()) {
            return new Expression.Constant(-number);
        }
        if (operator == UnaryOperator.NOT && isNumber(operand)) {
            return new Expression.Constant(false);
        }
        return new Expression.Unary(operator, read(operand), tokens.lastLine());
    }

    private Expression binary(BinaryOperator operator, Expression left, Expression right) {
        if (operator.isArithmetic() && left instanceof Expression.Constant(Double a)
                && right instanceof Expression.Constant(Double b)) {
            Double folded = fold(operator, a, b);
            if (folded != null) {
                return new Expression.Constant(folded);
            }
        }
        if (operator == BinaryOperator.AND || operator == BinaryOperator.OR) {
            return logical(operator, left, right);
        }
        Expression operand = read(right);
        if (operator == BinaryOperator.CONCAT) {
            return concatenation(read(left), operand);
        }
        return new Expression.Binary(operator, read(left), operand, tokens.lastLine());
    }

    /** Computes an operation on two constants. Returns null if the operation must be left to the running program. */
    private static Double fold(BinaryOperator operator, double a, double b) {
        if (b == 0 && (operator == BinaryOperator.DIV || operator == BinaryOperator.MOD)) {
            return null;
        }
        double result = Arithmetic.apply(operator.metamethod(), a, b);
        return Double.isNaN(result) ? null : result;
    }

    /**
     * Creates a logical operation. If the left operand is a constant, the result may simply be the right operand. Error
     * messages then name this operand.
     */
    private Expression logical(BinaryOperator operator, Expression left, Expression right) {
        if (left instanceof Expression.Constant(Object value)
                && operator == BinaryOperator.AND == (value != null && value != Boolean.FALSE)) {
            return isNumber(right) ? right : parenthesized(read(right));
        }
        return new Expression.Binary(operator, left, read(right), tokens.lastLine());
    }

    private Expression concatenation(Expression left, Expression right) {
        List<Expression> operands = new ArrayList<>();
        operands.add(left);
        if (right instanceof Expression.Concatenation inner) {
            operands.addAll(inner.operands());
            return new Expression.Concatenation(operands, inner.line());
        }
        operands.add(right);
        return new Expression.Concatenation(operands, tokens.lastLine());
    }

    private Expression simpleExpression() {
        Expression result;
        if (tokens.is(Token.NUMBER) || tokens.is(Token.STRING)) {
            result = new Expression.Constant(tokens.value());
        } else if (tokens.is(Token.NIL)) {
            result = new Expression.Constant(null);
        } else if (tokens.is(Token.TRUE) || tokens.is(Token.FALSE)) {
            result = new Expression.Constant(tokens.is(Token.TRUE));
        } else if (tokens.is(Token.DOTS)) {
            if (!scope.isVararg) {
                throw tokens.error("cannot use '...' outside a vararg function");
            }
            scope.usesVararg = true;
            result = new Expression.Vararg();
        } else if (tokens.token() == '{') {
            return table();
        } else if (tokens.is(Token.FUNCTION)) {
            tokens.advance();
            return new Expression.Function(functionBody(false, tokens.line()));
        } else {
            return primaryExpression();
        }
        tokens.advance();
        return result;
    }

    /** Parses a variable or a call. Every statement without a keyword begins with one of them. */
    final Expression primaryExpression() {
        Expression result = prefix();
        while (true) {
            switch (tokens.token()) {
                case '.' -> result = field(result);
                case '[' -> {
                    Expression object = read(result);
                    result = new Expression.Index(object, bracketedKey(), 0);
                }
                case ':' -> {
                    tokens.advance();
                    LuaString name = tokens.expectName();
                    Expression object = read(result);
                    int nameLine = tokens.lastLine();
                    int line = tokens.line();
                    result = new Expression.MethodCall(object, name, arguments(), nameLine, line);
                }
                case '(', '{' -> result = call(result);
                default -> {
                    if (!tokens.is(Token.STRING)) {
                        return result;
                    }
                    result = call(result);
                }
            }
        }
    }

    private Expression call(Expression function) {
        Expression callee = read(function);
        int line = tokens.line();
        return new Expression.Call(callee, arguments(), line);
    }

    /** Parses {@code .name} or {@code :name} after an object. */
    final Expression field(Expression object) {
        Expression value = read(object);
        tokens.advance();
        return new Expression.Index(value, new Expression.Constant(tokens.expectName()), 0);
    }

    private Expression bracketedKey() {
        tokens.advance();
        Expression key = read(expression());
        tokens.expect(']');
        return key;
    }

    private Expression prefix() {
        if (tokens.token() == '(') {
            int line = tokens.line();
            tokens.advance();
            Expression inner = expression();
            tokens.expectClosing(')', '(', line);
            return isNumber(inner) ? inner : parenthesized(read(inner));
        }
        if (tokens.is(Token.NAME)) {
            return scope.resolve(tokens.expectName());
        }
        throw tokens.error("unexpected symbol");
    }

    /** The expression as a single value that cannot be assigned to. */
    private static Expression parenthesized(Expression inner) {
        return switch (inner) {
            case Expression.Local _, Expression.Outer _, Expression.Call _, Expression.MethodCall _, Expression.Vararg _ ->
                    new Expression.Parenthesized(inner);
            default -> inner;
        };
    }

    final List<Expression> expressionList() {
        List<Expression> result = new ArrayList<>();
        Expression last = expression();
        while (tokens.take(',')) {
            result.add(read(last));
            last = expression();
        }
        result.add(last);
        return result;
    }

    private void readLast(List<Expression> list) {
        list.set(list.size() - 1, read(list.getLast()));
    }

    private List<Expression> arguments() {
        int line = tokens.line();
        if (tokens.token() == '{') {
            return List.of(table());
        }
        if (tokens.is(Token.STRING)) {
            Expression text = new Expression.Constant(tokens.value());
            tokens.advance();
            return List.of(text);
        }
        if (tokens.token() != '(') {
            throw tokens.error("function arguments expected");
        }
        if (line != tokens.lastLine()) {
            throw tokens.error("ambiguous syntax (function call x new statement)");
        }
        tokens.advance();
        if (tokens.take(')')) {
            return List.of();
        }
        List<Expression> result = expressionList();
        tokens.expectClosing(')', '(', line);
        readLast(result);
        return result;
    }

    final List<Expression> readExpressionList() {
        List<Expression> result = expressionList();
        readLast(result);
        return result;
    }

    private Expression table() {
        int line = tokens.line();
        tokens.expect('{');
        List<Expression.Field> fields = new ArrayList<>();
        Expression pending = null;
        while (tokens.token() != '}') {
            if (pending != null) {
                fields.add(new Expression.Field(null, read(pending), tokens.lastLine()));
                pending = null;
            }
            if (tokens.token() == '[' || (tokens.is(Token.NAME) && tokens.lookAhead() == '=')) {
                fields.add(namedField());
            } else {
                pending = expression();
            }
            if (!tokens.take(',') && !tokens.take(';')) {
                break;
            }
        }
        tokens.expectClosing('}', '{', line);
        if (pending != null) {
            fields.add(new Expression.Field(null, read(pending), tokens.lastLine()));
        }
        return new Expression.Table(fields);
    }

    private Expression.Field namedField() {
        Expression key = tokens.token() == '[' ? bracketedKey() : new Expression.Constant(tokens.expectName());
        tokens.expect('=');
        Expression value = read(expression());
        return new Expression.Field(key, value, tokens.lastLine());
    }
}

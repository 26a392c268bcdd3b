package io.granary.modules.search.expression;

import io.granary.slots.command.CommandException;
import java.util.List;

/** A part of an expression that has a value for each row. */
sealed interface Term {

    Value evaluate(Fields row);

    /** A number or a text in the expression itself. */
    record Constant(Value value) implements Term {

        @Override
        public Value evaluate(Fields row) {
            return value;
        }
    }

    /** A field, such as {@code @price}. */
    record Field(String name, int number) implements Term {

        @Override
        public Value evaluate(Fields row) {
            Value value = row.get(number);
            if (value == null) {
                throw new CommandException(
                        "Could not find the value for a parameter name, consider using EXISTS if applicable for " + name);
            }
            return value.first();
        }
    }

    /** {@code !x} */
    record Not(Term operand) implements Term {

        @Override
        public Value evaluate(Fields row) {
            return Value.of(!operand.evaluate(row).isTrue());
        }
    }

    /** {@code -x} */
    record Negative(Term operand) implements Term {

        @Override
        public Value evaluate(Fields row) {
            return Value.of(-Operator.number(operand.evaluate(row)));
        }
    }

    /**
     * Operands with operators of the same precedence between them, such as {@code a - b + c}. They are computed from the left. A chain is
     * one term, so that a long one needs no deep recursion.
     *
     * @param operators the operator before each operand after the first one
     */
    record Chain(List<Term> operands, List<Operator> operators) implements Term {

        @Override
        public Value evaluate(Fields row) {
            Value result = operands.getFirst().evaluate(row);
            for (int i = 0; i < operators.size(); i++) {
                Operator operator = operators.get(i);
                result = operator.isDecidedBy(result)
                        ? Value.of(result.isTrue()) : operator.apply(result, operands.get(i + 1).evaluate(row));
            }
            return result;
        }
    }

    /** {@code exists(x)}. This is the only function that accepts a field that the row does not have. */
    record Exists(Term operand) implements Term {

        @Override
        public Value evaluate(Fields row) {
            if (!(operand instanceof Field field)) {
                return Value.of(true);
            }
            Value value = row.get(field.number);
            return Value.of(value != null && !(value instanceof Value.Null));
        }
    }

    /** {@code case(condition, a, b)}. Only one of the two results is computed. */
    record Case(Term condition, Term ifTrue, Term ifFalse) implements Term {

        @Override
        public Value evaluate(Fields row) {
            return (condition.evaluate(row).isTrue() ? ifTrue : ifFalse).evaluate(row);
        }
    }

    /** A call of any other function. */
    record Call(String name, Function.Body body, List<Term> arguments) implements Term {

        @Override
        public Value evaluate(Fields row) {
            Value[] values = new Value[arguments.size()];
            for (int i = 0; i < values.length; i++) {
                values[i] = arguments.get(i).evaluate(row);
            }
            return body.apply(new Arguments(name, List.of(values)));
        }
    }
}

package dev.multipaxos.testkit.history;

import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Tracks which operations may come next in the order that a {@link Search} builds. A <i>required</i> operation must
 * appear in the order, and an <i>optional</i> operation may be left out. An operation may come next if it is not yet in
 * the order and was invoked before the earliest return among the remaining required operations. The operations are
 * numbered: first the required operations, then the optional operations. Within each group, the numbers follow the
 * order of invocation.
 */
final class Candidates<C, R extends @Nullable Object> {

    static final int NONE = -1;

    private final List<Operation<C, R>> operations;
    private final int must; // the number of required operations
    private final int[] returnRank; // per required operation: its rank by return time
    private final long[] returns; // return times, by rank
    // for each optional operation: the previous optional operation with an equal command, or NONE
    private final int[] twin;

    private final long[] deadlines; // the latest execution times of the optional operations, sorted

    // Three lists of the operations that are not yet in the order. The first holds the numbers of the required
    // operations, and the second holds their ranks by return time. The third holds the optional operations, numbered
    // from 0.
    private final Chain requiredLeft;
    private final Chain openReturns;
    private final Chain optionalLeft;

    // Bit sets of the operations in the order.
    private final long[] mustTaken;
    private final long[] mayTaken;

    // at index n: the latest invocation time among the first n operations in the order
    private final long[] latestCalls;
    private int count; // the length of the order

    Candidates(List<Operation<C, R>> all, Set<Long> excused) {
        Predicate<Operation<C, R>> isOptional =
                operation -> !operation.isExecuted() || excused.contains(operation.id());
        operations = all.stream()
                .filter(operation -> !operation.isNotExecuted())
                .sorted(Comparator.comparing(isOptional::test).thenComparingLong(Operation::invokedAt))
                .toList();
        must = (int) operations.stream().filter(isOptional.negate()).count();
        int[] byReturn = IntStream.range(0, must)
                .boxed()
                .sorted(Comparator.comparingLong(i -> operations.get(i).returnedAt()))
                .mapToInt(i -> i)
                .toArray();
        returnRank = new int[must];
        returns = new long[must];
        for (int rank = 0; rank < must; rank++) {
            returnRank[byReturn[rank]] = rank;
            returns[rank] = operations.get(byReturn[rank]).returnedAt();
        }
        int may = operations.size() - must;
        twin = new int[may];
        Map<C, Integer> latest = new HashMap<>();
        for (int i = 0; i < may; i++) {
            Operation<C, R> operation = operations.get(must + i);
            Integer before = latest.put(operation.command(), i);
            boolean isFirst = before == null || operations.get(must + before).executedBy() > operation.executedBy();
            twin[i] = isFirst ? NONE : before;
        }
        deadlines = operations.stream()
                .skip(must)
                .mapToLong(Operation::executedBy)
                .sorted()
                .toArray();
        requiredLeft = new Chain(must);
        openReturns = new Chain(must);
        optionalLeft = new Chain(may);
        mustTaken = new long[words(must)];
        mayTaken = new long[words(may)];
        latestCalls = new long[operations.size() + 1];
        latestCalls[0] = Long.MIN_VALUE;
    }

    private static int words(int bits) {
        return (bits + 63) >>> 6;
    }

    Operation<C, R> operation(int number) {
        return operations.get(number);
    }

    /** {@return whether all required operations are in the order} */
    boolean isComplete() {
        return requiredLeft.first() == must;
    }

    /**
     * {@return the earliest return time among the required operations that are not yet in the order, or {@link
     * Operation#NEVER} if none remain}
     */
    long firstReturn() {
        int rank = openReturns.first();
        return rank == must ? Operation.NEVER : returns[rank];
    }

    // ---- iteration ----

    /** {@return the first required operation that can come next, or NONE} */
    int firstMust() {
        return must(requiredLeft.first());
    }

    int mustAfter(int number) {
        return must(requiredLeft.after(number));
    }

    private int must(int number) {
        return number < must && isCalled(number) ? number : NONE;
    }

    /** {@return the first optional operation that can come next, or NONE} */
    int firstMay() {
        return may(optionalLeft.first());
    }

    int mayAfter(int number) {
        return may(optionalLeft.after(number - must));
    }

    /**
     * Returns the next usable optional operation. If several operations have equal commands, the operation that was
     * invoked earliest is used first, because it can substitute for any of the later operations.
     */
    private int may(int first) {
        int i = first;
        while (i < twin.length && (isLate(i) || (twin[i] != NONE && !isTaken(twin[i]) && !isLate(twin[i])))) {
            i = optionalLeft.after(i);
        }
        return i < twin.length && isCalled(must + i) ? must + i : NONE;
    }

    private boolean isTaken(int may) {
        return (mayTaken[may >>> 6] & 1L << may) != 0;
    }

    /**
     * {@return whether it is too late to add the optional operation, because it would have to precede an operation that
     * is already in the order}
     */
    private boolean isLate(int may) {
        return operations.get(must + may).executedBy() < latestCalls[count];
    }

    /**
     * {@return whether placing the given operation next might rule out an optional operation, because the optional
     * operation would have to precede the given operation}
     */
    boolean excludes(int number) {
        long call = operations.get(number).invokedAt();
        int ended = Arrays.binarySearch(deadlines, call);
        while (ended > 0 && deadlines[ended - 1] == call) {
            ended--;
        }
        ended = ended < 0 ? -ended - 1 : ended; // the number of deadlines before `call`
        return ended > 0 && deadlines[ended - 1] >= latestCalls[count];
    }

    private boolean isCalled(int number) {
        return operations.get(number).invokedAt() <= firstReturn();
    }

    // ---- the current order ----

    void take(int number) {
        latestCalls[count + 1] =
                Math.max(latestCalls[count], operations.get(number).invokedAt());
        count++;
        if (number < must) {
            mustTaken[number >>> 6] ^= 1L << number;
            requiredLeft.take(number);
            openReturns.take(returnRank[number]);
        } else {
            int may = number - must;
            mayTaken[may >>> 6] ^= 1L << may;
            optionalLeft.take(may);
        }
    }

    /** Undoes the most recent {@link #take} that is still in effect. */
    void putBack(int number) {
        count--;
        if (number < must) {
            mustTaken[number >>> 6] ^= 1L << number;
            openReturns.putBack(returnRank[number]);
            requiredLeft.putBack(number);
        } else {
            int may = number - must;
            mayTaken[may >>> 6] ^= 1L << may;
            optionalLeft.putBack(may);
        }
    }

    /** {@return the number of leading words of {@link #mustTaken} in which every bit is set} */
    int fullWords() {
        return requiredLeft.first() >>> 6;
    }

    /**
     * Returns a slice of the bit set that marks which required operations are in the order. The slice omits the leading
     * words in which every bit is set, and the trailing words in which no bit is set. These omitted words cover nearly
     * all operations.
     */
    long[] mustTaken() {
        int from = Math.min(fullWords(), mustTaken.length);
        int to = mustTaken.length;
        while (to > from && mustTaken[to - 1] == 0) {
            to--;
        }
        return Arrays.copyOfRange(mustTaken, from, to);
    }

    /**
     * {@return a bit set of the optional operations that are in the order} The set omits those for which {@link
     * #isLate} is true. The rest of the search could not add them even if they were unused.
     */
    long[] mayTaken() {
        long[] words = mayTaken.clone();
        for (int i = 0; i < words.length; i++) {
            for (long bits = words[i]; bits != 0; bits &= bits - 1) {
                int may = (i << 6) + Long.numberOfTrailingZeros(bits);
                if (isLate(may)) {
                    words[i] ^= 1L << may;
                }
            }
        }
        return words;
    }
}

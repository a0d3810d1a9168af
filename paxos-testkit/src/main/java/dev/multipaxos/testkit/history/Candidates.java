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
 * The operations that may come next in the order built by a {@link Search}: those not yet in it that were invoked
 * before the earliest pending return. Operations are numbered. Those that <i>must</i> be in the order (required) come
 * first, then those that <i>may</i> be (optional), each in invocation order.
 */
final class Candidates<C, R extends @Nullable Object> {

    static final int NONE = -1;

    private final List<Operation<C, R>> operations;
    private final int must; // the number of required operations
    private final int[] returnRank; // per required operation: its rank by return time
    private final long[] returns; // return times, by rank
    private final int[] twin; // per optional operation: the previous one with an equal command, or NONE

    private final long[] deadlines; // the latest execution times of the optional operations, sorted

    // The operations not yet in the order: the required ones by number, the required ones by return rank, and the
    // optional ones by number minus `must`.
    private final Chain requiredLeft;
    private final Chain openReturns;
    private final Chain optionalLeft;

    // Bit sets of the operations in the order.
    private final long[] mustTaken;
    private final long[] mayTaken;

    private final long[] latestCalls; // index n: the latest invocation among the first n in the order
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

    /** {@return the earliest return of a required operation not yet in the order, or {@link Operation#NEVER}} */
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
     * Returns the next usable optional operation. Among equal commands, the earliest invocation is used first, because
     * it can substitute for the others.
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

    /** {@return whether the optional operation would have had to precede one that is already in the order} */
    private boolean isLate(int may) {
        return operations.get(must + may).executedBy() < latestCalls[count];
    }

    /** {@return whether placing this operation next might exclude an optional one that cannot come after it} */
    boolean excludes(int number) {
        long call = operations.get(number).invokedAt();
        int ended = Arrays.binarySearch(deadlines, call);
        while (ended > 0 && deadlines[ended - 1] == call) {
            ended--;
        }
        ended = ended < 0 ? -ended - 1 : ended; // the number of deadlines before that invocation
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

    /** Undoes the last {@link #take} that was not undone. */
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

    /** {@return how many words of {@link #mustTaken} are full} */
    int fullWords() {
        return requiredLeft.first() >>> 6;
    }

    /**
     * Returns the words of the bit set from the first word that is not full to the last word that is not empty. Nearly
     * all operations lie outside this range.
     */
    long[] mustTaken() {
        int from = Math.min(fullWords(), mustTaken.length);
        int to = mustTaken.length;
        while (to > from && mustTaken[to - 1] == 0) {
            to--;
        }
        return Arrays.copyOfRange(mustTaken, from, to);
    }

    /** {@return the optional operations in the order, except those that could no longer be added anyway} */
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

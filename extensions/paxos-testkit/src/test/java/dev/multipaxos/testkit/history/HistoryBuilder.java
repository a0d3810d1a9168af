package dev.multipaxos.testkit.history;

import java.util.ArrayList;
import java.util.List;

/** Builds a history by hand. The operations get the ids 1, 2, 3 and so on. */
final class HistoryBuilder<C, R> {

    private final List<Operation<C, R>> operations = new ArrayList<>();

    HistoryBuilder<C, R> answered(int client, long invokedAt, long returnedAt, C command, R answer) {
        return add(client, invokedAt, returnedAt, command, new Outcome.Answered<>(answer));
    }

    HistoryBuilder<C, R> executed(int client, long invokedAt, long returnedAt, C command) {
        return add(client, invokedAt, returnedAt, command, new Outcome.Executed<>());
    }

    HistoryBuilder<C, R> notExecuted(int client, long invokedAt, long returnedAt, C command) {
        return add(client, invokedAt, returnedAt, command, new Outcome.NotExecuted<>());
    }

    HistoryBuilder<C, R> unknown(int client, long invokedAt, long returnedAt, C command) {
        return add(client, invokedAt, returnedAt, command, new Outcome.Unknown<>());
    }

    private HistoryBuilder<C, R> add(int client, long invokedAt, long returnedAt, C command, Outcome<R> outcome) {
        operations.add(new Operation<>(operations.size() + 1, client, command, invokedAt, returnedAt, outcome));
        return this;
    }

    History<C, R> history() {
        return History.of(operations);
    }
}

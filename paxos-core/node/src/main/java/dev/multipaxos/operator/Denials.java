package dev.multipaxos.operator;

import dev.multipaxos.PaxosException;
import dev.multipaxos.util.Completions;
import dev.multipaxos.wire.ErrorCode;
import dev.multipaxos.wire.RefusalTexts;
import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;

/**
 * Reports a failed call of an operator as {@link PaxosException.NotExecuted} if a member's authorizer has denied it.
 * Within a call, a denial counts as {@link PaxosException.Unavailable}, so that the call tries the other members, and a
 * continuous backup outlasts a change of the rules.
 */
final class Denials {

    /** A blocking call. */
    interface Call<T> {
        T run() throws IOException;
    }

    private Denials() {}

    static <T> T reported(Call<T> call) throws IOException {
        try {
            return call.run();
        } catch (PaxosException.Unavailable e) {
            throw reported(e);
        }
    }

    static <T> CompletableFuture<T> reported(CompletableFuture<T> call) {
        return call.exceptionallyCompose(failure -> CompletableFuture.failedFuture(
                Completions.unwrap(failure) instanceof PaxosException.Unavailable e ? reported(e) : failure));
    }

    /** A failure of several members has a line for each of them. The lines of those that denied the call are kept. */
    static PaxosException reported(PaxosException.Unavailable failure) {
        String denials = String.valueOf(failure.getMessage())
                .lines()
                .filter(RefusalTexts::isDenial)
                .map(String::strip)
                .collect(Collectors.joining("\n  "));
        if (denials.isEmpty()) {
            return failure;
        }
        PaxosException denial = new PaxosException.NotExecuted(denials);
        ErrorCode.attachedTo(failure).forEach(code -> code.attachTo(denial));
        return denial;
    }
}

package dev.multipaxos.wire.client;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.wire.Format;
import dev.multipaxos.wire.WireException;
import dev.multipaxos.wire.client.ClientMessage.Result;
import dev.multipaxos.wire.client.ClientMessage.Results;
import dev.multipaxos.wire.client.ClientMessage.Status;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class ResultsWriterTest {

    private final ResultsWriter writer = new ResultsWriter();

    private Results written(List<Result> results) throws WireException {
        results.forEach(result -> writer.add(result.session(), result.sequence(), result.status(), result.payload()));
        Results read = (Results) ClientCodec.decode(Format.joined(writer.head(), writer.body()));
        writer.clear();
        return read;
    }

    private static List<Result> results(int count) {
        List<Result> results = new ArrayList<>();
        List<Status> statuses = List.of(Status.values());
        for (int i = 0; i < count; i++) {
            Status status = statuses.get(i % statuses.size());
            results.add(new Result(
                    -i, 1L << i % 60, status, Bytes.utf8("answer " + i).slice(0, i % 8)));
        }
        return results;
    }

    @Test
    void each_frame_contains_the_results_added_since_the_previous_frame() throws WireException {
        for (int count : new int[] {1, 0, 3, 5_000, 2}) {
            assertThat(written(results(count)).results()).isEqualTo(results(count));
        }
    }

    @Test
    void clear_discards_results_that_were_added_but_not_written() throws WireException {
        writer.add(7, 7, Status.OK, Bytes.utf8("nobody waits for it"));
        writer.clear();
        assertThat(written(results(2)).results()).isEqualTo(results(2));
    }

    @Test
    void a_single_payload_is_not_copied() {
        Bytes payload = Bytes.utf8("large");
        writer.add(1, 1, Status.OK, payload);
        assertThat(writer.body()).isSameAs(payload);
    }
}

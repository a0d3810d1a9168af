package dev.multipaxos.runtime.state.session;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.multipaxos.DurableStateMachine;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.wire.FeatureLevels;
import dev.multipaxos.wire.WireException;
import dev.multipaxos.wire.stored.SnapshotPart;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

class SessionTableTest {

    private static final SessionRules RULES = new SessionRules(5_000, 64, 12, 2_000);

    private static byte[] written(SessionTable table) throws IOException {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        table.writeTo(out);
        return out.toByteArray();
    }

    private static Sessions restored(SessionTable table, byte[] written) throws IOException {
        Sessions sessions = new Sessions(RULES);
        sessions.restore(header(table), new ByteArrayInputStream(written));
        return sessions;
    }

    private static SnapshotPart.Header header(SessionTable table) {
        return new SnapshotPart.Header(
                1, table.logTimeMillis(), 0, 1, table.sessions().size(), FeatureLevels.NONE, null);
    }

    /**
     * Executes a random batch and returns all observable results. The batch's content depends only on the random
     * numbers.
     */
    private static List<Object> batch(Sessions sessions, long slot, List<Long> ids, SplittableRandom random) {
        List<Object> seen = new ArrayList<>();
        sessions.beginBatch(slot, slot * 100 + random.nextInt(400));
        long session = ids.isEmpty() ? 7 : ids.get(random.nextInt(ids.size()));
        sessions.touch(session);
        sessions.expire();
        switch (random.nextInt(8)) {
            case 0, 1 -> seen.add(sessions.open());
            case 2 -> seen.add(sessions.keepAlive(session));
            case 3 -> seen.add(random.nextInt(4) == 0 && sessions.close(session));
            default -> {
                long sequence = 1L + random.nextInt(70);
                Sessions.Verdict verdict =
                        sessions.judge(session, sequence, Math.max(1, sequence - random.nextInt(40)));
                seen.add(verdict);
                if (verdict == Sessions.Verdict.EXECUTE) {
                    Bytes answer = Bytes.wrap(new byte[random.nextInt(200)]);
                    sessions.putResult(session, sequence, answer);
                } else if (verdict == Sessions.Verdict.REPEATED) {
                    seen.add(sessions.remembered(session, sequence));
                }
            }
        }
        seen.add(sessions.count());
        seen.add(sessions.resultBytes());
        seen.add(sessions.logTimeMillis());
        return seen;
    }

    private static void noteOpened(List<Object> seen, List<Long> ids) {
        if (seen.get(0) instanceof Long opened) {
            ids.add(opened);
        }
    }

    @Test
    void a_restored_table_behaves_like_the_original() throws IOException {
        for (long seed = 1; seed <= 200; seed++) {
            SplittableRandom random = new SplittableRandom(seed);
            Sessions original = new Sessions(RULES);
            List<Long> ids = new ArrayList<>();
            long before = random.nextInt(200);
            for (long slot = 1; slot <= before; slot++) {
                noteOpened(batch(original, slot, ids, random), ids);
            }
            SessionTable table = original.capture();
            Sessions restored = restored(table, written(table));
            SplittableRandom same = random.split();
            long state = same.nextLong();
            SplittableRandom one = new SplittableRandom(state);
            SplittableRandom other = new SplittableRandom(state);
            for (long slot = before + 1L; slot <= before + 200; slot++) {
                List<Object> seen = batch(original, slot, ids, one);
                assertThat(batch(restored, slot, ids, other))
                        .as("seed %d, slot %d", seed, slot)
                        .isEqualTo(seen);
                noteOpened(seen, ids);
            }
            assertThat(written(restored.capture())).as("seed %d", seed).isEqualTo(written(original.capture()));
        }
    }

    @Test
    void a_captured_table_is_not_changed_by_later_commands() throws IOException {
        SplittableRandom random = new SplittableRandom(1);
        Sessions sessions = new Sessions(RULES);
        List<Long> ids = new ArrayList<>();
        for (long slot = 1; slot <= 100; slot++) {
            noteOpened(batch(sessions, slot, ids, random), ids);
        }
        SessionTable captured = sessions.capture();
        byte[] then = written(captured);
        assertThat(captured.sessions()).isNotEmpty();
        for (long slot = 101; slot <= 300; slot++) {
            noteOpened(batch(sessions, slot, ids, random), ids);
        }

        assertThat(written(captured)).isEqualTo(then);
        assertThat(written(sessions.capture())).isNotEqualTo(then);
    }

    @Test
    void an_invalid_or_truncated_table_is_rejected_and_leaves_the_sessions_unchanged() throws IOException {
        Sessions sessions = new Sessions(RULES);
        sessions.beginBatch(1, 100);
        long first = sessions.open();
        sessions.beginBatch(2, 200);
        sessions.open();
        SessionTable table = sessions.capture();
        byte[] good = written(table);
        SessionTable swapped = new SessionTable(
                table.logTimeMillis(),
                List.of(table.sessions().get(1), table.sessions().get(0)));
        SessionTable twice = new SessionTable(
                table.logTimeMillis(),
                List.of(table.sessions().get(0), table.sessions().get(0)));

        for (SessionTable bad : List.of(swapped, twice)) {
            byte[] bytes = written(bad);
            assertThatThrownBy(() -> sessions.restore(header(bad), new ByteArrayInputStream(bytes)))
                    .isInstanceOf(WireException.class)
                    .hasMessageContaining("session " + first);
        }
        for (int length = 0; length < good.length; length++) {
            ByteArrayInputStream cut = new ByteArrayInputStream(good, 0, length);
            assertThatThrownBy(() -> sessions.restore(header(table), cut)).isInstanceOf(WireException.class);
        }
        assertThat(written(sessions.capture())).isEqualTo(good);
    }

    private static Sessions withAnswers(long... sequences) {
        Sessions sessions = new Sessions(RULES);
        sessions.track();
        sessions.beginBatch(1, 100);
        long session = sessions.open();
        for (long sequence : sequences) {
            sessions.putResult(session, sequence, Bytes.utf8("answer"));
        }
        return sessions;
    }

    @Test
    void a_restore_discards_all_previous_sessions() throws IOException {
        Sessions original = withAnswers(1, 2);
        SessionTable table = original.capture();
        for (boolean isFromEntries : new boolean[] {false, true}) {
            Sessions other = new Sessions(RULES);
            other.beginBatch(7, 50);
            other.putResult(other.open(), 1, Bytes.EMPTY);
            if (isFromEntries) {
                other.restore(original.takeAll());
            } else {
                other.restore(header(table), new ByteArrayInputStream(written(table)));
            }
            assertThat(other.ids()).isEqualTo(original.ids());
            assertThat(other.resultBytes()).isEqualTo(original.resultBytes());
            assertThat(other.logTimeMillis()).isEqualTo(100);
        }
    }

    @Test
    void a_durable_store_receives_only_changed_entries_and_no_old_entries_after_a_restore() throws IOException {
        Sessions sessions = withAnswers(1);
        assertThat(sessions.takeChanges())
                .as("the log time, the session and the result")
                .hasSize(3);
        assertThat(sessions.takeChanges()).as("only the log time").hasSize(1);
        sessions.open();
        sessions.restore(header(new SessionTable(100, List.of())), new ByteArrayInputStream(new byte[0]));
        assertThat(sessions.takeAll()).as("only the log time").hasSize(1);
    }

    @Test
    void a_restore_rejects_a_duplicate_result_or_one_outside_the_window() throws IOException {
        for (long second : new long[] {1, 1L + RULES.window()}) {
            ByteArrayOutputStream out = new ByteArrayOutputStream();
            SessionTable.write(new SnapshotPart.Session(7, 100, 1, 2), out);
            SessionTable.write(new SnapshotPart.CachedResult(1, Bytes.EMPTY), out);
            SessionTable.write(new SnapshotPart.CachedResult(second, Bytes.EMPTY), out);
            assertThatThrownBy(() -> new Sessions(RULES)
                            .restore(
                                    new SnapshotPart.Header(1, 100, 0, 1, 1, FeatureLevels.NONE, null),
                                    new ByteArrayInputStream(out.toByteArray())))
                    .hasMessageContaining("has a result out of order or outside its window: command " + second);
        }
        List<DurableStateMachine.Entry> entries =
                withAnswers(1L + RULES.window()).takeAll();
        assertThatThrownBy(() -> new Sessions(RULES).restore(entries))
                .hasMessageContaining("has a result outside its window: command 65");
    }

    /** Every member must enforce the byte limit at exactly the same size, because the table is replicated. */
    @Test
    void results_may_fill_the_byte_limit_exactly() {
        Sessions sessions = new Sessions(RULES);
        sessions.beginBatch(1, 100);
        sessions.putResult(sessions.open(), 1, Bytes.wrap(new byte[2_000 - Sessions.RESULT_OVERHEAD_BYTES]));
        assertThat(sessions.resultBytes()).isEqualTo(RULES.resultBytesMax());
    }
}

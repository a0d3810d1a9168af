package dev.multipaxos.runtime.state.session;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

class SessionsByUseTest {

    private final SessionsByUse sessions = new SessionsByUse();
    private final Map<Long, Session> model = new LinkedHashMap<>(16, 0.75f, true);

    private void add(long id) {
        Session session = new Session(id, 0);
        sessions.add(session);
        model.put(id, session);
    }

    private void use(long id) {
        assertThat(sessions.use(id)).isSameAs(model.get(id));
    }

    private void remove(long id) {
        Session session = model.remove(id);
        if (session != null) {
            sessions.remove(session);
        }
    }

    private void assertSame() {
        List<Session> expected = new ArrayList<>(model.values());
        assertThat(sessions.stream()).containsExactlyElementsOf(expected);
        assertThat(sessions.size()).isEqualTo(expected.size());
        assertThat(sessions.eldest()).isSameAs(expected.isEmpty() ? null : expected.get(0));
    }

    /**
     * Uses few session ids, so that operations often hit the same id. Some ids are consecutive, like the ids of
     * sessions that were opened in one slot. Other ids are far apart, like the ids of sessions that were opened in
     * different slots.
     */
    @Test
    void random_operations_match_an_access_ordered_linked_hash_map() {
        for (long seed = 0; seed < 40; seed++) {
            SplittableRandom random = new SplittableRandom(seed);
            int ids = 1 + random.nextInt(400);
            long[] known = LongStream.range(0, ids)
                    .map(i -> random.nextBoolean() ? i : i << 20)
                    .distinct()
                    .toArray();
            int adding = 2 + random.nextInt(8);
            for (int step = 0; step < 2_000; step++) {
                long id = known[random.nextInt(known.length)];
                if (random.nextInt(10) < adding) {
                    if (model.containsKey(id)) {
                        use(id);
                    } else {
                        add(id);
                    }
                } else {
                    remove(id);
                }
                use(known[random.nextInt(known.length)]);
            }
            assertSame();
            model.clear();
            sessions.clear();
            assertSame();
        }
    }

    @Test
    void colliding_ids_are_still_found_after_an_id_between_them_is_removed() {
        for (long id = 0; id < 5_000; id++) {
            add(id);
        }
        for (long id = 0; id < 5_000; id += 2) {
            remove(id);
        }
        for (long id = 0; id < 5_000; id++) {
            use(id);
        }
        assertSame();
    }
}

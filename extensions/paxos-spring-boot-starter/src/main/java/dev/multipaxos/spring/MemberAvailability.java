package dev.multipaxos.spring;

import dev.multipaxos.NodeHealth;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.availability.ApplicationAvailabilityBean;
import org.springframework.boot.availability.AvailabilityState;
import org.springframework.boot.availability.LivenessState;
import org.springframework.boot.availability.ReadinessState;

/** Makes Spring Boot's liveness and readiness probes reflect the member's health. */
final class MemberAvailability extends ApplicationAvailabilityBean {
    private final Supplier<Stream<NodeHealth>> health;

    MemberAvailability(Supplier<Stream<NodeHealth>> health) {
        this.health = health;
    }

    @Override
    public <S extends AvailabilityState> @Nullable S getState(Class<S> type) {
        S state = super.getState(type);
        if (state == LivenessState.CORRECT && !health.get().allMatch(NodeHealth::isLive)) {
            return type.cast(LivenessState.BROKEN);
        }
        if (state == ReadinessState.ACCEPTING_TRAFFIC && !health.get().allMatch(NodeHealth::isReady)) {
            return type.cast(ReadinessState.REFUSING_TRAFFIC);
        }
        return state;
    }
}

package dev.multipaxos.runtime.state.execution;

import dev.multipaxos.AdmittingStateMachine;
import dev.multipaxos.CheckpointStateMachine;
import dev.multipaxos.DirectoryStateMachine;
import dev.multipaxos.DurableStateMachine;
import dev.multipaxos.ManagedStateMachine;
import dev.multipaxos.StateMachine;
import dev.multipaxos.StateMachineWrapper;
import dev.multipaxos.StoreReporter;
import dev.multipaxos.ViewStateMachine;
import dev.multipaxos.runtime.base.loop.InterruptFlag;
import dev.multipaxos.service.RequestService;
import dev.multipaxos.service.SimulatorWrapper;
import dev.multipaxos.util.OneLineLog;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Looks through the wrappers and proxies around an application's state machine, so that adding one does not change
 * what the library concludes from the state machine's class (decision 115). Thread-safe.
 */
public final class MachineLayers {

    /** The interfaces through which a member calls a state machine. */
    private static final List<Class<?>> CALLED = List.of(
            StateMachine.class,
            AdmittingStateMachine.class,
            DurableStateMachine.class,
            ManagedStateMachine.class,
            CheckpointStateMachine.class,
            DirectoryStateMachine.class,
            ViewStateMachine.class,
            RequestService.class);

    private MachineLayers() {}

    /**
     * {@return why a wrapper would disable a feature of what it wraps; null if none would} A member looks for these
     * interfaces only on the outermost layer. It finds {@code OrderedStateMachine}, which has no method, on any layer.
     */
    public static @Nullable String wrapperProblem(StateMachine<?, ?> machine) {
        List<StateMachine<?, ?>> layers = of(machine);
        for (int inner = layers.size() - 1; inner > 0; inner--) {
            StateMachine<?, ?> wrapped = layers.get(inner);
            StateMachine<?, ?> wrapper = layers.get(inner - 1);
            List<String> missing = Stream.concat(CALLED.stream(), Stream.of(StoreReporter.class))
                    .filter(type -> type.isInstance(wrapped) && !type.isInstance(wrapper))
                    .map(Class::getSimpleName)
                    .toList();
            if (!missing.isEmpty() && !(wrapper instanceof SimulatorWrapper)) {
                return "the wrapper " + wrapper.getClass().getName() + " lacks " + String.join(" and ", missing)
                        + ", so the member would never call those methods of "
                        + wrapped.getClass().getName()
                        + ": implement the same interfaces in the wrapper, and forward their methods";
            }
        }
        return null;
    }

    /** {@return the state machine and all that it delegates to, outermost first} */
    @SuppressWarnings("ReferenceEquality") // A proxy may equal its target.
    static List<StateMachine<?, ?>> of(StateMachine<?, ?> outermost) {
        List<StateMachine<?, ?>> layers = new ArrayList<>();
        boolean wasInterrupted = InterruptFlag.clear();
        for (StateMachine<?, ?> layer = outermost; layer != null; InterruptFlag.clear()) {
            layers.add(layer);
            StateMachine<?, ?> target = withoutProxy(layer);
            if (target != layer) {
                layer = target;
            } else {
                layer = layer instanceof StateMachineWrapper wrapper ? wrapper.wrapped() : null;
            }
        }
        InterruptFlag.restore(wasInterrupted);
        return layers;
    }

    static StateMachine<?, ?> innermost(StateMachine<?, ?> machine) {
        List<StateMachine<?, ?>> layers = of(machine);
        return layers.get(layers.size() - 1);
    }

    /** {@return whether any layer has the given type} */
    public static boolean has(StateMachine<?, ?> machine, Class<?> type) {
        return of(machine).stream().anyMatch(type::isInstance);
    }

    /** {@return whether any layer, apart from a proxy with a known target, implements a default method} */
    @SuppressWarnings("ReferenceEquality")
    static boolean overrides(StateMachine<?, ?> machine, String method, Class<?>... parameters) {
        return of(machine).stream()
                .anyMatch(layer -> withoutProxy(layer) == layer && declares(layer, method, parameters));
    }

    /** {@return whether the class of one layer implements a default method} */
    static boolean declares(StateMachine<?, ?> layer, String method, Class<?>... parameters) {
        try {
            return layer.getClass().getMethod(method, parameters).getDeclaringClass() != StateMachine.class;
        } catch (NoSuchMethodException e) {
            throw new IllegalStateException("every state machine has the method " + method, e);
        }
    }

    /** {@return a class that locates the application's code} A JDK proxy has no location. */
    public static Class<?> applicationClass(StateMachine<?, ?> machine) {
        return (Proxy.isProxyClass(machine.getClass()) ? innermost(machine) : machine).getClass();
    }

    /** {@return the target of a proxy; the argument itself if it is no proxy, or if its target is not available} */
    public static <S extends StateMachine<?, ?>> S withoutProxy(S machine) {
        try {
            return SpringProxies.target(machine);
        } catch (IllegalArgumentException e) {
            // If the target is still missing when the member calls the proxy, that call reports it.
            OneLineLog.of(MachineLayers.class).debug("cannot inspect the state machine", e);
            return machine;
        }
    }

    /**
     * {@return the object that a member calls} That is the proxy, so that its aspects apply, unless it is a subclass
     * and a called method is final. That method would run on the proxy's unset fields, so the member gets the target.
     */
    @SuppressWarnings("ReferenceEquality")
    public static <S extends StateMachine<?, ?>> S callable(S machine) {
        S target = withoutProxy(machine);
        boolean skipsProxy = target != machine
                && !Proxy.isProxyClass(machine.getClass())
                && Stream.of(target.getClass().getMethods())
                        .anyMatch(method -> Modifier.isFinal(method.getModifiers()) && isCalled(method, target));
        return skipsProxy ? target : machine;
    }

    /** A final {@code apply} with concrete types does not match, because the proxy forwards its bridge method. */
    private static boolean isCalled(Method method, StateMachine<?, ?> machine) {
        return CALLED.stream()
                .filter(type -> type.isInstance(machine))
                .flatMap(type -> Stream.of(type.getMethods()))
                .anyMatch(called -> called.getName().equals(method.getName())
                        && called.getReturnType().equals(method.getReturnType())
                        && Arrays.equals(called.getParameterTypes(), method.getParameterTypes()));
    }
}

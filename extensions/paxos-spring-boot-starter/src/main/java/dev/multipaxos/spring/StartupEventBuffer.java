package dev.multipaxos.spring;

import static org.springframework.context.support.AbstractApplicationContext.APPLICATION_EVENT_MULTICASTER_BEAN_NAME;

import dev.multipaxos.util.CallOrigin;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.util.List;
import java.util.Objects;
import org.aopalliance.intercept.MethodInterceptor;
import org.aopalliance.intercept.MethodInvocation;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.framework.ProxyFactory;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.beans.factory.config.BeanDefinition;
import org.springframework.beans.factory.config.BeanFactoryPostProcessor;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.beans.factory.config.InstantiationAwareBeanPostProcessor;
import org.springframework.beans.factory.support.BeanDefinitionRegistry;
import org.springframework.beans.factory.support.RootBeanDefinition;
import org.springframework.context.ApplicationContext;
import org.springframework.context.ApplicationContextAware;
import org.springframework.context.event.SimpleApplicationEventMulticaster;
import org.springframework.context.support.AbstractApplicationContext;
import org.springframework.util.ReflectionUtils;

/**
 * Holds back the Spring events that a state machine or a listener publishes during startup, until the {@code
 * @EventListener} methods are registered. Spring registers them only after it has created all beans, but the member
 * must replay its log before that, because those beans may call the cluster. All other events go through the {@link
 * ShutdownGate}. See decision 92. Thread-safe.
 */
final class StartupEventBuffer
        implements ApplicationContextAware, BeanFactoryPostProcessor, SmartInitializingSingleton {

    /** This must not be a bean, or Spring counts it twice, and warns that each later bean has missed a processor. */
    private final class Processor implements InstantiationAwareBeanPostProcessor {
        @Override
        public @Nullable Object postProcessBeforeInstantiation(Class<?> type, String name) {
            if (BackgroundWork.isOwner(type) && isEarly()) {
                startMulticaster();
            }
            return null;
        }

        @Override
        public Object postProcessAfterInitialization(Object bean, String name) {
            return name.equals(APPLICATION_EVENT_MULTICASTER_BEAN_NAME) ? proxyOf(bean) : bean;
        }
    }

    private final Backlog backlog = new Backlog();
    private final BackgroundWork work = new BackgroundWork();
    private final ShutdownGate gate = new ShutdownGate(work);
    private volatile @Nullable AbstractApplicationContext context;

    @Override
    public void setApplicationContext(ApplicationContext own) {
        context = own instanceof AbstractApplicationContext known ? known : null;
    }

    ShutdownGate gate() {
        return gate;
    }

    /** Declares Spring's default multicaster as a bean, because only a bean can be post-processed. */
    @Override
    public void postProcessBeanFactory(ConfigurableListableBeanFactory beans) {
        if (!beans.containsLocalBean(APPLICATION_EVENT_MULTICASTER_BEAN_NAME)
                && beans instanceof BeanDefinitionRegistry registry) {
            RootBeanDefinition definition = new RootBeanDefinition(SimpleApplicationEventMulticaster.class);
            definition.setRole(BeanDefinition.ROLE_INFRASTRUCTURE);
            registry.registerBeanDefinition(APPLICATION_EVENT_MULTICASTER_BEAN_NAME, definition);
        }
        // Another post-processor may inject the member, and Spring creates them all before it registers any.
        beans.addBeanPostProcessor(new Processor());
        beans.addBeanPostProcessor(work);
    }

    /**
     * Ends the phase in which Spring collects all events, if a servlet filter or a post-processor needs a member that
     * early. Spring keeps those events in a set that is not thread-safe, and delivers them before the listeners exist.
     * Its later calls of the two methods change nothing.
     */
    private void startMulticaster() {
        for (String step : List.of("initApplicationEventMulticaster", "registerListeners")) {
            Method method = Objects.requireNonNull(ReflectionUtils.findMethod(AbstractApplicationContext.class, step));
            ReflectionUtils.makeAccessible(method);
            ReflectionUtils.invokeMethod(method, context);
        }
    }

    /** {@return whether Spring has not begun to create the ordinary beans} It defers events until then anyway. */
    private boolean isEarly() {
        AbstractApplicationContext own = context;
        return own != null && !own.getBeanFactory().isConfigurationFrozen();
    }

    private Object proxyOf(Object bean) {
        ProxyFactory proxy = new ProxyFactory(bean);
        proxy.setProxyTargetClass(!Modifier.isFinal(bean.getClass().getModifiers()));
        proxy.addAdvice((MethodInterceptor) call -> intercept(bean, call));
        return proxy.getProxy(bean.getClass().getClassLoader());
    }

    private @Nullable Object intercept(Object multicaster, MethodInvocation call) throws Throwable {
        if (!call.getMethod().getName().equals("multicastEvent")) {
            return call.proceed();
        }
        Runnable delivery = () -> ReflectionUtils.invokeMethod(call.getMethod(), multicaster, call.getArguments());
        if (backlog.isDrained() || !mustWait() || !backlog.offer(delivery)) {
            gate.pass(delivery);
        }
        return null;
    }

    /** The gate refuses the events of background work instead, because the work would acknowledge a queued event. */
    private boolean mustWait() {
        return switch (CallOrigin.current()) {
            case STATE_MACHINE, LISTENER -> true;
            case APPLICATION -> isEarly();
            case WORK -> false;
        };
    }

    /** Spring calls its own processor of {@code @EventListener} first, because it registers that bean first. */
    @Override
    public void afterSingletonsInstantiated() {
        backlog.drain();
        gate.closeBeforeExistingBeans(); // If the startup fails, Spring destroys the beans without stopping the gate.
        gate.open();
    }
}

package dev.multipaxos.spring;

import static org.springframework.context.support.AbstractApplicationContext.APPLICATION_EVENT_MULTICASTER_BEAN_NAME;

import java.lang.reflect.Modifier;
import org.aopalliance.intercept.MethodInterceptor;
import org.aopalliance.intercept.MethodInvocation;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.framework.ProxyFactory;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.beans.factory.config.BeanDefinition;
import org.springframework.beans.factory.config.BeanFactoryPostProcessor;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.beans.factory.support.BeanDefinitionRegistry;
import org.springframework.beans.factory.support.RootBeanDefinition;
import org.springframework.context.event.SimpleApplicationEventMulticaster;
import org.springframework.util.ReflectionUtils;

/**
 * Holds back the Spring events that a state machine publishes during startup, until the {@code @EventListener} methods
 * are registered. Spring registers them only after it has created all beans, but the member must replay its log before
 * that, because those beans may call the cluster. All other events go through the {@link ShutdownGate}.
 * See decision 92. Thread-safe.
 */
final class StartupEventBuffer implements BeanFactoryPostProcessor, BeanPostProcessor, SmartInitializingSingleton {
    private final Backlog backlog = new Backlog();
    private final ShutdownGate gate = new ShutdownGate();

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
    }

    @Override
    public Object postProcessAfterInitialization(Object bean, String name) {
        if (!name.equals(APPLICATION_EVENT_MULTICASTER_BEAN_NAME)) {
            return bean;
        }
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
        if (backlog.isDrained() || !isCalledByMember() || !backlog.offer(delivery)) {
            gate.pass(delivery);
        }
        return null;
    }

    /** The thread's name would not tell, because a member also calls the state machine on the thread that starts it. */
    private static boolean isCalledByMember() {
        return StackWalker.getInstance()
                .walk(frames -> frames.anyMatch(frame -> frame.getClassName().startsWith("dev.multipaxos.runtime.")));
    }

    /** Spring calls its own processor of {@code @EventListener} first, because it registers that bean first. */
    @Override
    public void afterSingletonsInstantiated() {
        backlog.drain();
        gate.closeBeforeExistingBeans(); // If the startup fails, Spring destroys the beans without stopping the gate.
    }
}

package io.lumeo.problem;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/// Marks the enum constant that replaces an unknown value when JSON is read. Such an enum can grow
/// without breaking older peers.
@Retention(RetentionPolicy.RUNTIME)
@Target(ElementType.FIELD)
public @interface EnumFallback {}

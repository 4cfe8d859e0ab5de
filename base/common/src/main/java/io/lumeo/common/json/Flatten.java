package io.lumeo.common.json;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/// Marks a component whose value is a record, and whose fields are written into the enclosing
/// object. A record can so group components without changing its JSON. The value must not be null.
/// Only for output: a record with such a component cannot be read.
@Retention(RetentionPolicy.RUNTIME)
@Target(ElementType.RECORD_COMPONENT)
public @interface Flatten {}

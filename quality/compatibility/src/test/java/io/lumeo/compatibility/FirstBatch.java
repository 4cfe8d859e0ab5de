package io.lumeo.compatibility;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.junit.jupiter.api.Tag;

/// Marks the classes that run before all others, three at a time: [MachineLifeIT], which needs one
/// core, and classes for the other core, which they share with the static analysis.
///
/// Those must not boot a guest, which could be pinned to the same core. Together they should take
/// longer than [MachineLifeIT], and some should be short, so that no core is idle at the end.
@Target(ElementType.TYPE)
@Retention(RetentionPolicy.RUNTIME)
@Tag("first-batch")
public @interface FirstBatch {}

/// The resources of operations: the systems that are looked after, and what is decided, foreseen,
/// told and recorded about them. They show what the agent of the process knows, and do by its
/// means.
@NullMarked
package io.lumeo.rest.operations;

import org.jspecify.annotations.NullMarked;

/// The pipeline that admits, applies and audits every change.
///
/// Start with [ChangeService].
@NullMarked
package io.lumeo.changes;

import org.jspecify.annotations.NullMarked;

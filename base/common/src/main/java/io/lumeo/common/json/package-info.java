/// JSON, and its mapping to records.
///
/// Start with [Json] and [JsonRecordMapper].
package io.lumeo.common.json;

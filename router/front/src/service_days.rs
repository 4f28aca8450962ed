//! The query parameters `from` and `to`: a range of service days. A slot after midnight belongs to the service day on
//! which the venue opened.

use rotunda_booking::time::ServiceDay;

use crate::call::invalid_parameter;
use crate::problem::Problem;

/// Parses the first and last service day, both inclusive. `to` defaults to `from`. The range may have at most
/// `max_days` days.
pub fn read(from: Option<String>, to: Option<String>, max_days: i32) -> Result<(ServiceDay, ServiceDay), Problem> {
    let day = |name: &str, text: &str| {
        text.parse::<ServiceDay>()
            .map_err(|error| invalid_parameter(name, error.to_string()))
    };
    let from = from.ok_or_else(|| invalid_parameter("from", "it is required; write a day like 2027-01-15"))?;
    let from = day("from", &from)?;
    let to = to.map_or(Ok(from), |text| day("to", &text))?;
    if to < from {
        return Err(invalid_parameter("to", "it is before `from`"));
    }
    if to.0.saturating_sub(from.0) >= max_days {
        return Err(invalid_parameter(
            "to",
            format!("the range may have at most {max_days} days"),
        ));
    }
    Ok((from, to))
}

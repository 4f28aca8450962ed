//! The QR code of a ticket as a PNG of about 2 KB, with the text and the error correction of the shop's codes.

use qrcode::canvas::{Canvas, MaskPattern};
use qrcode::{Color, EcLevel, bits, ec};

/// Width of the white border in modules, as the standard requires.
const QUIET_ZONE: usize = 4;

/// Pixels per module. With one bit per pixel, a module is one byte of a row.
const PIXELS: usize = 8;

pub(crate) fn png(text: &str) -> Result<Vec<u8>, Box<dyn std::error::Error>> {
    let bits = bits::encode_auto(text.as_bytes(), EcLevel::M)?;
    let version = bits.version();
    let (data, correction) = ec::construct_codewords(&bits.into_bytes(), version, EcLevel::M)?;
    let mut canvas = Canvas::new(version, EcLevel::M);
    canvas.draw_all_functional_patterns();
    canvas.draw_data(&data, &correction);
    // Scoring all eight masks would be most of the work of a mail. Readers accept each mask, and the choice matters
    // little here: most of the text is a signature, which has no patterns to break up.
    canvas.apply_mask(MaskPattern::Checkerboard);

    let width = usize::try_from(version.width())?;
    let side = width + 2 * QUIET_ZONE;
    // A set bit is white.
    let mut rows = vec![u8::MAX; side * side * PIXELS];
    let bands = rows.chunks_mut(side * PIXELS).skip(QUIET_ZONE);
    for (modules, band) in canvas.into_colors().chunks(width).zip(bands) {
        for (byte, module) in band[QUIET_ZONE..].iter_mut().zip(modules) {
            *byte = if *module == Color::Dark { 0 } else { u8::MAX };
        }
        (1..PIXELS).for_each(|row| band.copy_within(..side, row * side));
    }

    let mut bytes = Vec::with_capacity(4 << 10);
    let pixels = u32::try_from(side * PIXELS)?;
    let mut encoder = png::Encoder::new(&mut bytes, pixels, pixels);
    encoder.set_color(png::ColorType::Grayscale);
    encoder.set_depth(png::BitDepth::One);
    encoder.set_compression(png::Compression::Fast);
    // Turns the repeated rows into zeros, which even the fastest compression removes.
    encoder.set_filter(png::Filter::Up);
    let mut writer = encoder.write_header()?;
    writer.write_image_data(&rows)?;
    writer.finish()?;
    Ok(bytes)
}

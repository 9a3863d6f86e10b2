#include "textflag.h"

// TERM adds Y6 times eight values of the matrix row at BX to a sum.
#define TERM(offset, sum) VMULPS offset(BX), Y6, Y7; VADDPS Y7, sum, sum

// FIRST and NEXT go through the values of x (AX) and the rows of the matrix (BX).
#define FIRST MOVQ x+16(FP), AX; MOVQ SI, BX; MOVQ n+48(FP), CX
#define NEXT ADDQ R8, AX; ADDQ R9, BX; DECQ CX

// func multiplyAVX(out *float32, columns int, x *float32, xStride int, m *float32, mStride, n int)
// It computes 48 columns at a time, and the remaining ones 8 at a time. n is at least 1.
TEXT ·multiplyAVX(SB), NOSPLIT, $0-56
	MOVQ out+0(FP), DI
	MOVQ columns+8(FP), DX
	MOVQ xStride+24(FP), R8
	MOVQ m+32(FP), SI
	MOVQ mStride+40(FP), R9
	SHLQ $2, R8
	SHLQ $2, R9

wide:
	CMPQ    DX, $48
	JLT     narrow
	VMOVUPS 0(DI), Y0
	VMOVUPS 32(DI), Y1
	VMOVUPS 64(DI), Y2
	VMOVUPS 96(DI), Y3
	VMOVUPS 128(DI), Y4
	VMOVUPS 160(DI), Y5
	FIRST

wideRow:
	VBROADCASTSS (AX), Y6
	TERM(0, Y0)
	TERM(32, Y1)
	TERM(64, Y2)
	TERM(96, Y3)
	TERM(128, Y4)
	TERM(160, Y5)
	NEXT
	JNZ     wideRow
	VMOVUPS Y0, 0(DI)
	VMOVUPS Y1, 32(DI)
	VMOVUPS Y2, 64(DI)
	VMOVUPS Y3, 96(DI)
	VMOVUPS Y4, 128(DI)
	VMOVUPS Y5, 160(DI)
	ADDQ    $192, DI
	ADDQ    $192, SI
	SUBQ    $48, DX
	JMP     wide

narrow:
	CMPQ    DX, $8
	JLT     done
	VMOVUPS (DI), Y0
	FIRST

narrowRow:
	VBROADCASTSS (AX), Y6
	TERM(0, Y0)
	NEXT
	JNZ     narrowRow
	VMOVUPS Y0, (DI)
	ADDQ    $32, DI
	ADDQ    $32, SI
	SUBQ    $8, DX
	JMP     narrow

done:
	VZEROUPPER
	RET

// ROW8 adds a value of x times the eight values in Y8 to a sum, and ROW16 also times those in Y9 to a second one.
#define ROW8(value, sum) VBROADCASTSS value, Y10; VMULPS Y8, Y10, Y11; VADDPS Y11, sum, sum
#define ROW16(value, sum, second) ROW8(value, sum); VMULPS Y9, Y10, Y12; VADDPS Y12, second, second

// LOAD and STORE move eight columns of the four rows of out (DI), which are R9 apart. R12 is three times that.
#define LOAD(at, a, b, c, d) VMOVUPS at(DI), a; VMOVUPS at(DI)(R9*1), b; VMOVUPS at(DI)(R9*2), c; VMOVUPS at(DI)(R12*1), d
#define STORE(at, a, b, c, d) VMOVUPS a, at(DI); VMOVUPS b, at(DI)(R9*1); VMOVUPS c, at(DI)(R9*2); VMOVUPS d, at(DI)(R12*1)

// func multiplyFourAVX(out *float32, width int, x *float32, xRow, xStride int, m *float32, n int)
// It computes 16 columns of four rows at a time, and then the last 8 if some remain. n is at least 1.
TEXT ·multiplyFourAVX(SB), NOSPLIT, $0-56
	MOVQ out+0(FP), DI
	MOVQ width+8(FP), DX
	MOVQ xRow+24(FP), R10
	MOVQ xStride+32(FP), R8
	MOVQ m+40(FP), SI
	MOVQ DX, R9
	SHLQ $2, R8
	SHLQ $2, R9
	SHLQ $2, R10
	LEAQ (R10)(R10*2), R11
	LEAQ (R9)(R9*2), R12

wide:
	CMPQ DX, $16
	JLT  narrow
	LOAD(0, Y0, Y1, Y2, Y3)
	LOAD(32, Y4, Y5, Y6, Y7)
	FIRST

wideRow:
	VMOVUPS (BX), Y8
	VMOVUPS 32(BX), Y9
	ROW16((AX), Y0, Y4)
	ROW16((AX)(R10*1), Y1, Y5)
	ROW16((AX)(R10*2), Y2, Y6)
	ROW16((AX)(R11*1), Y3, Y7)
	NEXT
	JNZ     wideRow
	STORE(0, Y0, Y1, Y2, Y3)
	STORE(32, Y4, Y5, Y6, Y7)
	ADDQ    $64, DI
	ADDQ    $64, SI
	SUBQ    $16, DX
	JMP     wide

narrow:
	CMPQ DX, $8
	JLT  done
	LOAD(0, Y0, Y1, Y2, Y3)
	FIRST

narrowRow:
	VMOVUPS (BX), Y8
	ROW8((AX), Y0)
	ROW8((AX)(R10*1), Y1)
	ROW8((AX)(R10*2), Y2)
	ROW8((AX)(R11*1), Y3)
	NEXT
	JNZ     narrowRow
	STORE(0, Y0, Y1, Y2, Y3)

done:
	VZEROUPPER
	RET

// func keepPositiveAVX(values, counterparts *float32, n int)
// n is a multiple of 8, and at least 8.
TEXT ·keepPositiveAVX(SB), NOSPLIT, $0-24
	MOVQ   values+0(FP), DI
	MOVQ   counterparts+8(FP), SI
	MOVQ   n+16(FP), CX
	VXORPS Y0, Y0, Y0

next:
	VMOVUPS (SI), Y1
	VCMPPS  $6, Y0, Y1, Y1 // not less or equal
	VANDPS  (DI), Y1, Y1
	VMOVUPS Y1, (DI)
	ADDQ    $32, DI
	ADDQ    $32, SI
	SUBQ    $8, CX
	JG      next
	VZEROUPPER
	RET

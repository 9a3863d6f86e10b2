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
